public import BINWire

/// The content of a packet, as far as ``Interpreter`` can read it. Reuse the value to save allocations.
public struct PacketDescription: Sendable {
    /// The name of the message; nil if it is not declared.
    public internal(set) var message: StaticString?
    /// The name of the layout. If several fit, their names are joined with `|`, and ``nodes`` are read in the last one.
    public internal(set) var layout: String?
    /// All fields in wire order, without the trailer.
    public internal(set) var nodes: [FieldNode] = []
    /// The trailer; nil if the packet has none.
    public internal(set) var routing: Routing?
    /// The position of the bytes after the last decoded field; nil if there are none.
    public internal(set) var trailing: Range<Int>?
    /// The reason why the packet could not be read to its last byte; nil if it has no errors.
    public internal(set) var failure: DecodingFailure?
    /// Whether there is a ``failure``. Comparing it with nil takes longer, because that copies it.
    package var hasFailure: Bool { if case nil = failure { false } else { true } }
    package internal(set) var sender: Sender = .address(.unspecified)
    /// The releases that fit all packets of the sender so far, including this one.
    public internal(set) var releases: ReleaseSet = .all
    /// Whether the packet fits only releases that earlier packets of the sender had ruled out.
    package internal(set) var contradictsEarlierPackets = false

    /// The packets inside, if this packet is an envelope.
    package var packets: [EnvelopedPacket] = []

    /// The message and layout in which the body was read.
    package var candidate: MessageCandidate?
    /// The message and layout in which the chunks of a sync packet were read.
    package var chunkCandidate: MessageCandidate?
    /// The position of the fields in the packet, without the trailer.
    package var body: Range<Int> = 0..<0

    /// The fields that are missing in ``nodes``, because the interpreter was told not to list them. They have no errors.
    var unlisted: UnlistedFields?

    enum UnlistedFields {
        case body
        case chunks(Range<Int>, isSized: Bool)
    }

    public init() {}

    /// Copies this description into `complete`, with all fields. `bytes` are those of the described packet.
    package func listFields(of bytes: RawSpan, into complete: inout PacketDescription) {
        var all = exchange(&complete.nodes, with: [])
        all.removeAll(keepingCapacity: true)
        all += nodes
        switch unlisted {
        case .body?: _ = candidate?.describe(bytes, body, &all)
        case .chunks(let range, let isSized)?:
            var reader = SyncReader(range: range, isSized: isSized)
            reader.candidate = chunkCandidate
            _ = reader.describe(bytes, into: &all)
        case nil: break
        }
        complete = self
        (complete.nodes, complete.unlisted) = (all, nil)
    }

    /// Returns the name that the schema gives the value of one of ``nodes``; nil if it has none.
    package func caseName(of node: FieldNode) -> String? {
        node.enumeration == 0 ? nil : candidate?.cases[node.enumeration]?[node.value]
    }

    mutating func reset() {
        message = nil
        layout = nil
        if !nodes.isEmpty { nodes.removeAll(keepingCapacity: true) }
        unlisted = nil
        routing = nil
        trailing = nil
        failure = nil
        releases = .all
        contradictsEarlierPackets = false
        candidate = nil
        chunkCandidate = nil
        if !packets.isEmpty { packets = [] }
        body = 0..<0
    }
}

/// A packet in an envelope (Spec/extensions/deflate.md).
package struct EnvelopedPacket: Sendable {
    package let bytes: [UInt8]
    package let header: PacketHeader
    /// The content of the packet. Offsets count from the beginning of ``bytes``.
    package internal(set) var description = PacketDescription()
}

/// The sender of a packet: the node that it names or, if it names none, the address it came from.
package enum Sender: Hashable, Sendable {
    case node(cluster: Int32, node: Int32)
    case address(IPAddress)
}
