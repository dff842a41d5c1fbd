/// A timer wheel for the expiry of contacts: a ring of linked lists, one per second.
///
/// A contact is in list number `due % slotCount`, where `due` is the second of its removal. One round of the wheel
/// takes ``slotCount`` seconds and skips contacts that are due in a later round.
struct DueWheel: Sendable {
    static let slotCount = 8192
    /// The first contact of each list; 0 for none.
    var heads = [UInt32](repeating: 0, count: DueWheel.slotCount)
    /// The last second whose list was processed.
    var swept: UInt32 = 0

    var bytes: Int { heads.count * 4 }

    static func slot(_ due: UInt32) -> Int { Int(due) & (slotCount - 1) }

    /// Returns the second at which to remove a contact that expires at `time`. It is always later than ``swept``.
    func due(_ time: UInt64) -> UInt32 {
        let time = UInt32(clamping: time)
        return swept == .max ? .max : Swift.max(time, swept + 1)
    }
}

/// A linked list of the addresses of record without contacts. Those that have been empty for longest come first.
struct EmptyAoRs: Sendable {
    var first: UInt32 = 0
    var last: UInt32 = 0
}
