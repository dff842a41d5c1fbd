import BINReplica

/// Corrects the effects in a timeline for records that the nodes have, although its packets did not create them.
struct UnseenRecords {
    /// Whether the nodes may have such records.
    var exist: Bool

    /// - Parameters:
    ///   - effects: those of one packet, for each of its messages.
    ///   - isUpdate: whether the packet updates a contact. A model inserts a contact that it lacks.
    mutating func correct(_ effects: inout [[Timeline.Effect]], from sender: CapturedNode, isUpdate: Bool) {
        func missesRecord(_ effect: Timeline.Effect) -> Bool {
            guard case .ignored(let reason) = effect.change.action else {
                return isUpdate && effect.change.action == .inserted
            }
            return [.unknownAddressOfRecord, .unknownContact, .unknownDialog].contains(reason)
        }
        // A node changes only what it has.
        if effects.joined().contains(where: { $0.node == sender && missesRecord($0) }) { exist = true }
        guard exist else { return }
        effects = effects.map { effects in
            effects.compactMap { effect in
                guard missesRecord(effect) else { return effect }
                guard effect.change.action == .inserted, case .contact = effect.change.subject else { return nil }
                var effect = effect
                effect.change.action = .updated
                return effect
            }
        }
    }
}
