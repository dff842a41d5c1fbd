package import BINCapture
import BINMessages
import BINWire

/// The sizes of syncs. In a sync, one node sends all its data of a capability to another node.
package struct SyncStatistics: Sendable {
    package struct Sync: Sendable {
        package var donor: Int32
        package var receiver: Int32
        package var capability: String
        package var packets = 0
        package var bytes = 0
        /// The number of records, such as contacts. An address of record also counts as one.
        package var records = 0
        package var start: CaptureTime
        package var end: CaptureTime

        package var duration: Duration {
            .nanoseconds(max(0, end.nanosecondsSinceEpoch &- start.nanosecondsSinceEpoch))
        }
    }

    /// The syncs in the order in which they began.
    package private(set) var syncs: [Sync] = []
    /// The indexes in ``syncs`` of those that have not ended.
    private var running: [Int] = []

    /// The maximum number of syncs. Further ones are not counted.
    private static let limit = 1000

    mutating func add(_ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, at time: CaptureTime)
    {
        guard let kind = description.candidate?.kind, kind == .syncPacket || kind == .syncEnd,
            let routing = description.routing, let field = description.nodes.first(where: { $0.kind == .text }),
            let capability = field.text.string(in: bytes)
        else { return }
        let known = running.first {
            syncs[$0].donor == routing.source && syncs[$0].receiver == routing.destination
                && syncs[$0].capability == capability
        }
        guard kind == .syncPacket else { return running.removeAll { $0 == known } }
        guard known != nil || syncs.count < Self.limit else { return }
        let index = known ?? syncs.count
        if known == nil {
            running.append(index)
            syncs.append(
                Sync(
                    donor: routing.source, receiver: routing.destination, capability: capability, start: time, end: time
                ))
        }
        syncs[index].packets += 1
        syncs[index].bytes += header.length
        syncs[index].records += description.nodes.count { $0.kind == .beginRecord && $0.name.description == "chunks" }
        syncs[index].end = time
    }
}
