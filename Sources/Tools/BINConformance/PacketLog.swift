import BINMessages
import BINWire
import Synchronization

/// A packet that one of the runner's nodes received from the target.
struct ReceivedPacket: Sendable {
    let bytes: [UInt8]
    let header: PacketHeader
    /// Whether the packet arrived on a connection that the runner opened.
    let isAnswer: Bool
    let time = ContinuousClock.now
    fileprivate let messages: ReleaseMessages

    var capability: String {
        String(decoding: bytes[Int(header.capability.offset)..<header.typeOffset], as: UTF8.self)
    }

    /// The cluster and the nodes in the trailer; nil for packets without a trailer.
    var routing: Routing? { (try? OpenedPacket(bytes.span.bytes, header))?.routing }

    /// Decodes the packet as a message of this type; nil if it has another type or cannot be decoded to its last byte.
    func message<Body: Message>(_ type: Body.Type, in layout: Body.Layout) -> Body? {
        guard let packet = try? OpenedPacket(bytes.span.bytes, header), messages.messageType(of: packet) == type
        else { return nil }
        return try? Body(decoding: packet, in: layout)
    }

    func message<Body: Message>(_ type: Body.Type) -> Body? where Body.Layout == ClustererLayout {
        messages.layouts.sync.flatMap { message(type, in: $0) }
    }

    /// Returns the string to which a field of a decoded message refers.
    func text(_ text: Text) -> String {
        let start = Int(text.offset)
        guard start + Int(text.length) <= bytes.count else { return "" }
        return String(decoding: bytes[start..<(start + Int(text.length))], as: UTF8.self)
    }

    /// The capability in a SYNC_REQ; nil for other packets.
    var requestedSync: String? { message(SyncRequest.self).map { text($0.capability) } }

    /// The capability in a SYNC_END; nil for other packets.
    var endedSync: String? { message(SyncEnd.self).map { text($0.capability) } }

    /// The id of the node that created a flooded packet, such as LS_UPDATE; nil for other packets.
    var floodSource: Int32? {
        message(LinkStateUpdate.self)?.origin.source ?? message(FullTopologyUpdate.self)?.origin.source
            ?? message(CapabilityUpdate.self)?.origin.source ?? message(NodeDescription.self)?.origin.source
    }

    /// The name of the message for reports. Unknown messages are named by capability and type.
    var name: String {
        guard let packet = try? OpenedPacket(bytes.span.bytes, header), let type = messages.messageType(of: packet)
        else { return "\(capability) type \(header.type)" }
        return "\(type.name)"
    }
}

/// All packets that one of the runner's nodes received, in order.
final class PacketLog: Sendable {
    private let messages: ReleaseMessages
    private let packets = Mutex<[ReceivedPacket]>([])
    /// The maximum number of logged packets. More are dropped, so that a flooding target cannot exhaust the memory.
    private static let limit = 100_000

    init(_ release: Release) { messages = ReleaseMessages(release) }

    @discardableResult
    func add(_ bytes: [UInt8], _ header: PacketHeader, isAnswer: Bool = false) -> ReceivedPacket {
        let packet = ReceivedPacket(bytes: bytes, header: header, isAnswer: isAnswer, messages: messages)
        packets.withLock { if $0.count < Self.limit { $0.append(packet) } }
        return packet
    }

    var count: Int { packets.withLock { $0.count } }

    /// Returns all packets except the first `count`.
    func packets(after count: Int = 0) -> [ReceivedPacket] { packets.withLock { Array($0[min(count, $0.count)...]) } }

    /// Waits until `match` returns a value for a packet. Ignores the first `count` packets. Returns nil after `limit`.
    func first<Value>(
        after count: Int = 0, within limit: Duration, _ match: (ReceivedPacket) -> Value?
    ) async throws -> Value? {
        let end = ContinuousClock.now + limit
        var next = count
        while true {
            let isLate = ContinuousClock.now >= end
            for packet in packets(after: next) {
                if let value = match(packet) { return value }
                next += 1
            }
            if isLate { return nil }
            try await Task.sleep(for: .milliseconds(5))
        }
    }
}
