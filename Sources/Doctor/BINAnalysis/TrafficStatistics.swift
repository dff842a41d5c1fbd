package import BINCapture
package import BINMessages
package import BINWire

/// Packet and byte counts by kind of packet, and the nodes that sent the packets.
package struct TrafficStatistics: Sendable {
    /// The properties that packets of one kind share.
    package struct Kind: Hashable, Comparable, Sendable {
        package var capability: String
        package var type: Int32 = 0
        /// The name of the message; nil if the message is unknown.
        package var message: String?
        /// The version in the packet header; nil for OpenSIPS 2.1, which does not send one.
        package var version: Int16?

        package static func < (left: Self, right: Self) -> Bool {
            (left.capability, left.type, left.version ?? -1) < (right.capability, right.type, right.version ?? -1)
        }
    }

    package struct Count: Hashable, Sendable {
        package var packets: UInt64 = 0
        package var bytes: UInt64 = 0

        mutating func add(_ length: Int) {
            packets += 1
            bytes += UInt64(length)
        }
    }

    /// Packet and byte counts, by kind and in total.
    package struct Tally: Sendable {
        package private(set) var kinds: [Kind: Count] = [:]
        package private(set) var total = Count()

        /// The maximum number of kinds that are counted separately. Further kinds are counted as `(others)`.
        private static let kindLimit = 10_000

        mutating func add(_ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription) {
            var kind = Kind(
                capability: header.capability.string(in: bytes) ?? "(not UTF-8)", type: header.type,
                message: description.message?.description, version: header.hasVersion ? header.version : nil)
            if kinds[kind] == nil, kinds.count >= Tally.kindLimit { kind = Kind(capability: "(others)") }
            kinds[kind, default: Count()].add(header.length)
            total.add(header.length)
        }
    }

    /// A sender of packets: a node or, if its packets name no node, an address.
    package struct Source: Sendable {
        package var sender: Sender
        /// The address from which the sender's first packet came.
        package var address: IPAddress
        /// The releases that fit all packets of the sender.
        package var releases: ReleaseSet
    }

    /// The packets as they were captured. An envelope counts as one packet.
    package private(set) var packets = Tally()
    /// The packets inside envelopes (Spec/extensions/deflate.md).
    package private(set) var enveloped = Tally()
    /// The byte sequences that violate a framing rule.
    package private(set) var refused = Count()
    package private(set) var syncs = SyncStatistics()
    private var addresses: [Sender: IPAddress] = [:]

    package init() {}

    package mutating func add(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, from origin: PacketOrigin
    ) {
        packets.add(bytes, header, description)
        syncs.add(bytes, header, description, at: origin.time)
        if addresses.count < Interpreter.senderLimit, addresses[description.sender] == nil {
            addresses[description.sender] = origin.source.address
        }
    }

    /// Counts a packet that was inside an envelope.
    package mutating func add(_ packet: EnvelopedPacket) {
        enveloped.add(packet.bytes.span.bytes, packet.header, packet.description)
    }

    /// Counts bytes that violate a framing rule.
    package mutating func addRefused(_ bytes: Int) { refused.add(bytes) }

    /// Returns all senders: first the nodes, ordered by cluster and id, then the addresses.
    /// - Parameter interpreter: the interpreter that described the packets.
    package func sources(_ interpreter: Interpreter) -> [Source] {
        func order(_ sender: Sender) -> (Int, Int64, UInt64) {
            switch sender {
            case .node(let cluster, let node): (0, Int64(cluster), UInt64(bitPattern: Int64(node)))
            case .address(let address): (1, Int64(bitPattern: address.high), address.low)
            }
        }
        return addresses.sorted { order($0.key) < order($1.key) }
            .map { Source(sender: $0, address: $1, releases: interpreter.senders[$0] ?? .all) }
    }
}
