/// Gives the fields of a packet to the `init(from:)` of one value.
final class CodableReader: FieldSupply {
    /// A nested value has a reader of its own, so no two accesses overlap, and Swift need not check each one.
    private struct Progress: ~Copyable {
        var coder: FieldCoder
        /// The index of the next field.
        var next = 0
        /// Whether the integer before an optional field was read, and says that the value follows.
        var isPresent = false
    }

    @safe @exclusivity(unchecked) private var progress: Progress
    private let variant: CodablePlan.Case
    private let owner: Any.Type

    private init(_ variant: CodablePlan.Case, of owner: Any.Type, _ coder: consuming FieldCoder) {
        progress = Progress(coder: coder)
        self.variant = variant
        self.owner = owner
    }

    static func read<Value: Decodable>(
        _: Value.Type, by plan: CodablePlan, in name: StaticString, with coder: inout FieldCoder
    ) throws(CodingStopped) -> Value {
        let variant = plan.isEnum ? try readCase(of: plan, in: name, with: &coder) : plan.cases[0]
        let reader = CodableReader(variant, of: Value.self, exchange(&coder, with: FieldCoder()))
        defer { swap(&coder, &reader.progress.coder) }
        do {
            let value = try Value(from: reader)
            let next = reader.progress.next
            guard next == variant.slots.count else { throw reader.refuseOrder(at: variant.slots[next].key) }
            return value
        } catch {
            reader.progress.coder.refuse(name, conversion: error)
            throw CodingStopped()
        }
    }

    private static func readCase(of plan: CodablePlan, in name: StaticString, with coder: inout FieldCoder)
        throws(CodingStopped) -> CodablePlan.Case
    {
        let start = coder.position
        let sent = try coder.take(name, String.self)
        if let variant = plan.cases.first(where: { $0.name == sent }) { return variant }
        coder.refuse(name, at: start, "\(plan.type) has no case '\(sent)'")
        throw CodingStopped()
    }

    func isAbsent(_ key: String) throws -> Bool {
        guard let slot = slot(for: key), slot.isOptional else { throw refuseOrder(at: key) }
        if !progress.isPresent { progress.isPresent = try progress.coder.take(slot.name, builtIn: Bool.self) }
        if !progress.isPresent { progress.next += 1 }
        return !progress.isPresent
    }

    func take<Value: Decodable>(_: Value.Type, _ key: String) throws -> Value {
        let name = try advance(to: key, Value.self)
        return try progress.coder.take(name, Value.self)
    }

    /// Returns the name of the next field, which must have a key and a type.
    private func advance(to key: String, _ type: Any.Type) throws -> StaticString {
        guard let slot = slot(for: key), slot.type == type, slot.isOptional == progress.isPresent else {
            throw refuseOrder(at: key)
        }
        progress.next += 1
        progress.isPresent = false
        return slot.name
    }

    @inline(__always)
    private func slot(for key: String) -> CodablePlan.Slot? {
        let next = progress.next
        return next < variant.slots.count && variant.slots[next].key == key ? variant.slots[next] : nil
    }

    func caseKey<Key: CodingKey>(_: Key.Type) -> Key? { Key(stringValue: variant.name) }

    func refuse(_ cause: String) -> any Error {
        progress.coder.refuse("\(owner) cannot be read: \(cause)")
        return CodingStopped()
    }

    private func refuseOrder(at key: String) -> any Error {
        refuse("its init(from:) reads '\(key)' only for some values; declare its fields with a function 'fields'")
    }
}
