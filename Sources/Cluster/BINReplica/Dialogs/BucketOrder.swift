import BINMessages

/// Finds the number of a server's hash buckets for dialogs. No packet states it, but syncs and lists go through the buckets
/// in their order (DL-39).
struct BucketOrder: Sendable {
    /// With fewer dialogs, or in smaller tables, an order could be chance.
    private static let leastCount = 8

    private var sizes: [UInt32] = (4...30).map { 1 << $0 }
    private var last: UInt32 = 0
    private var count = 0

    /// The number of buckets; nil unless exactly one explains the order.
    var size: UInt32? { count >= Self.leastCount && sizes.count == 1 ? sizes[0] : nil }

    mutating func append(_ dialog: Dialog) {
        let callID = Array(dialog.bytes(dialog.state.callID))
        let hash = unsafe KeyHash.hash(callID.span.bytes)
        sizes.removeAll { [last] in hash & ($0 - 1) < last & ($0 - 1) }
        (last, count) = (hash, count + 1)
    }
}
