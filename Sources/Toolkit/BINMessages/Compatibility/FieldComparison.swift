/// Compares the fields that a sender writes with the fields that a receiver reads.
enum FieldComparison {
    static func compare(
        written: [FieldDeclaration], read: [FieldDeclaration]
    ) -> (verdict: Compatibility.Verdict, detail: String) {
        let writtenSlots = slots(written)
        let readSlots = slots(read)
        var lost: [String] = []
        for (index, slot) in writtenSlots.enumerated() {
            guard index < readSlots.count else {
                // The receiver ignores all fields after the last one that it knows.
                lost += writtenSlots[index...].map(name)
                break
            }
            if let difference = difference(slot, readSlots[index], &lost) { return (.corrupts, difference) }
        }
        if readSlots.count > writtenSlots.count {
            return (.corrupts, "\(name(readSlots[writtenSlots.count])) is read but not written")
        }
        return lost.isEmpty ? (.works, "") : (.loses, lost.joined(separator: ", "))
    }

    /// A field, or a set of alternative fields. The value of another field decides which alternative is sent.
    private enum Slot {
        case field(FieldDeclaration)
        case alternatives(String, [FieldDeclaration])
    }

    private static func slots(_ fields: [FieldDeclaration]) -> [Slot] {
        var slots: [Slot] = []
        for field in fields {
            switch field.shape {
            case .condition, .textCondition:
                if case .alternatives(field.name, let others)? = slots.last {
                    slots[slots.count - 1] = .alternatives(field.name, others + [field])
                } else {
                    slots.append(.alternatives(field.name, [field]))
                }
            default: slots.append(.field(field))
            }
        }
        return slots
    }

    private static func name(_ slot: Slot) -> String {
        switch slot {
        case .field(let field): name(field)
        case .alternatives(let field, let fields): fields.first.map(name) ?? field
        }
    }

    /// Returns the name of a field. A condition or group gets the name of its first field.
    private static func name(_ field: FieldDeclaration) -> String {
        field.children.first.map(name) ?? field.name
    }

    /// Returns the first difference that makes later fields unreadable. Appends less harmful differences to `lost`.
    private static func difference(_ written: Slot, _ read: Slot, _ lost: inout [String]) -> String? {
        switch (written, read) {
        case (.field(let field), .field(let other)):
            guard name(field) == name(other), hasSameShape(field, other) else { break }
            if !meansTheSame(field.meaning, other.meaning) { lost.append(field.name) }
            return nestedDifference(field.children, other.children, &lost)
        case (.alternatives(let name, let fields), .alternatives(let otherName, let others)):
            guard name == otherName else { break }
            for field in fields {
                // The receiver skips an alternative that it does not know. This is harmless, because no field follows.
                guard let other = others.first(where: { hasSameShape(field, $0) }) else {
                    lost.append(self.name(field))
                    continue
                }
                if let difference = nestedDifference(field.children, other.children, &lost) { return difference }
            }
            return nil
        default: break
        }
        return "\(name(written)) is read as \(name(read))"
    }

    /// Returns the first difference inside a group. Both sides must also have the same number of fields.
    private static func nestedDifference(
        _ written: [FieldDeclaration], _ read: [FieldDeclaration], _ lost: inout [String]
    ) -> String? {
        let writtenSlots = slots(written)
        let readSlots = slots(read)
        for (slot, other) in zip(writtenSlots, readSlots) {
            if let difference = difference(slot, other, &lost) { return difference }
        }
        if writtenSlots.count > readSlots.count {
            return "\(name(writtenSlots[readSlots.count])) is written but not read"
        }
        if readSlots.count > writtenSlots.count {
            return "\(name(readSlots[writtenSlots.count])) is read but not written"
        }
        return nil
    }

    /// Returns whether two fields have the same wire format, ignoring the fields nested in them.
    private static func hasSameShape(_ left: FieldDeclaration, _ right: FieldDeclaration) -> Bool {
        switch (left.shape, right.shape) {
        case (.records(let leftCounted, _), .records(let rightCounted, _)): leftCounted == rightCounted
        case (.condition(let leftCondition, _), .condition(let rightCondition, _)): leftCondition == rightCondition
        case (.textCondition(let leftCondition, _), .textCondition(let rightCondition, _)):
            leftCondition == rightCondition
        case (.remainder, .remainder), (.group, .group): true
        default: left.shape == right.shape
        }
    }

    private static func meansTheSame(_ left: Meaning, _ right: Meaning) -> Bool {
        switch (left, right) {
        case (.typedVariables, .untypedVariables), (.untypedVariables, .typedVariables),
            (.typedProfiles, .untypedProfiles),
            (.untypedProfiles, .typedProfiles), (.carrierFlags, .carrierFlagsBefore3_1),
            (.carrierFlagsBefore3_1, .carrierFlags), (.senderUptime, .seconds), (.seconds, .senderUptime):
            false
        default:
            // Bits with the same position but different names are different flags.
            left.flagNames == right.flagNames
        }
    }
}
