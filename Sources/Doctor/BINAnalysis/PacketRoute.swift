import BINCapture
import BINMessages
import BINWire

/// The sender and the receiver of a captured packet.
package struct PacketRoute: Hashable, Sendable {
    /// The node that created the packet. Another node may have forwarded it.
    package var sender: CapturedNode
    /// The node to which the packet is addressed; nil if unknown.
    package var receiver: CapturedNode?
    /// Whether this is the first copy of the packet. The sender sends one copy to each node.
    package var isFirstCopy: Bool
    /// Whether the connection leads to ``receiver``, not to a node that forwards the packet.
    package var isDelivered: Bool
}

/// Finds the routes of captured packets. To recognise copies, it needs every packet of the capture.
struct PacketRoutes: Sendable {
    private struct SentPacket {
        var sender: Int32
        var time: CaptureTime
        var content: [UInt8]
        var firstReceiver: Int32
        var otherReceivers: Set<Int32> = []

        /// Makes this another packet, in the same memory.
        mutating func replace(_ bytes: RawSpan, from sender: Int32, to receiver: Int32, at time: CaptureTime) {
            (self.sender, firstReceiver, self.time) = (sender, receiver, time)
            content.removeAll(keepingCapacity: true)
            content.append(bytes)
            if !otherReceivers.isEmpty { otherReceivers = [] }
        }
    }

    private let nodes: CaptureNodes
    /// The nodes at the addresses of earlier packets; nil unless an address has exactly one.
    private var located = SmallTable<IPAddress, CapturedNode?>()
    /// A ring of the latest packets, the hashes of their contents, and the position of the oldest one.
    private var recent: [SentPacket] = []
    private var hashes: [UInt64] = []
    private var oldest = 0

    /// The maximum time between copies of the same packet, in nanoseconds.
    private static let copyingTime: Int64 = 200_000_000
    private static var recentLimit: Int { 64 }

    init(_ nodes: CaptureNodes) { self.nodes = nodes }

    /// Returns the route of a packet; nil if its sender is unknown.
    mutating func route(_ bytes: RawSpan, _ header: PacketHeader, _ origin: PacketOrigin) -> PacketRoute? {
        let source = node(at: origin.source.address)
        let destination = node(at: origin.destination.address)
        guard let routing = (try? OpenedPacket(bytes, header))?.routing else {
            guard let source else { return nil }
            let isFirst = noteFirst(bytes, header, trailer: 0, from: source, to: destination, origin.time)
            return PacketRoute(
                sender: source, receiver: destination, isFirstCopy: isFirst, isDelivered: destination != nil)
        }
        let sender = CapturedNode(id: routing.source)
        let receiver = routing.destinationCluster == nil ? CapturedNode(id: routing.destination) : destination
        // If several nodes share an address, `source` is nil, and forwarded packets cannot be recognised.
        let isOwn = source == nil || source == sender
        let isFirst = isOwn && noteFirst(bytes, header, trailer: 4, from: sender, to: receiver, origin.time)
        return PacketRoute(
            sender: sender, receiver: receiver, isFirstCopy: isFirst,
            isDelivered: destination == nil || destination == receiver)
    }

    private mutating func node(at address: IPAddress) -> CapturedNode? {
        if let known = located[address] { return known }
        let node = nodes.node(at: address)
        if located.count < 4096 { located[address] = .some(node) }
        return node
    }

    /// Remembers a packet. Returns false if it is a copy of one that the sender just sent to another node.
    /// - Parameter trailer: the number of bytes at the end that differ between copies.
    private mutating func noteFirst(
        _ bytes: RawSpan, _ header: PacketHeader, trailer: Int, from sender: CapturedNode, to receiver: CapturedNode?,
        _ time: CaptureTime
    ) -> Bool {
        let content = bytes.extracting(min(header.typeOffset, bytes.byteCount)..<bytes.byteCount)
            .extracting(droppingLast: trailer)
        let (hash, id) = (content.digest, receiver?.id ?? -1)
        for step in hashes.indices {
            let index = (oldest + step) % PacketRoutes.recentLimit
            guard hashes[index] == hash, recent[index].sender == sender.id, content.isEqual(recent[index].content),
                time.nanosecondsSinceEpoch &- recent[index].time.nanosecondsSinceEpoch <= PacketRoutes.copyingTime
            else { continue }
            guard recent[index].firstReceiver != id, recent[index].otherReceivers.insert(id).inserted else { break }
            return false
        }
        if recent.count < PacketRoutes.recentLimit {
            recent.append(SentPacket(sender: sender.id, time: time, content: content.array, firstReceiver: id))
            hashes.append(hash)
        } else {
            recent[oldest].replace(content, from: sender.id, to: id, at: time)
            hashes[oldest] = hash
            oldest = (oldest + 1) % PacketRoutes.recentLimit
        }
        return true
    }
}
