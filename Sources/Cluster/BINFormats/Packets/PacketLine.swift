package import BINCapture
package import BINMessages
package import BINWire

/// A packet as texts for the columns of one line. They contain no control characters.
package struct PacketLine: Sendable {
    package var time: CaptureTime
    package var source: IPEndpoint
    package var destination: IPEndpoint
    /// The node that created the packet; nil if the packet does not name it.
    package var sender: String?
    /// The node for which the packet is meant; nil if the packet does not name it.
    package var receiver: String?
    package var capability = ""
    package var message = ""
    /// Short phrases, the most important first.
    package var summary: [String] = []
    /// The reason why the packet was not read to its last byte.
    package var failure: String?
    /// The size in bytes.
    package var size: Int

    /// The part of a line that many packets have in common.
    struct Heading: Hashable {
        let source, destination: IPEndpoint
        let sender, receiver: String?
        let capability, message: String
    }

    var heading: Heading {
        Heading(
            source: source, destination: destination, sender: sender, receiver: receiver, capability: capability,
            message: message)
    }

    package init(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, from origin: PacketOrigin
    ) {
        self.init(origin, size: header.length)
        if case .node(_, let id) = description.sender { sender = "\(id)" }
        if let routing = description.routing {
            receiver = routing.destinationCluster.map { "cluster \($0)" } ?? "\(routing.destination)"
        }
        capability = header.capability.string(in: bytes).map { FieldText.shown($0) } ?? "(not UTF-8)"
        message = description.message?.description ?? "type \(header.type)"
        summary = PacketSummary.phrases(for: description, bytes, at: origin.time)
        if let failure = description.failure {
            self.failure = "offset \(failure.offset): \(failure)".printable
        }
    }

    /// Creates a line for bytes that break a framing rule.
    package init(refused bytes: RawSpan, _ error: WireError, from origin: PacketOrigin) {
        self.init(origin, size: bytes.byteCount)
        failure = "refused, \(bytes.byteCount) bytes: \(error)"
    }

    private init(_ origin: PacketOrigin, size: Int) {
        time = origin.time
        source = origin.source
        destination = origin.destination
        self.size = size
    }
}

/// The node ids behind IP addresses, learned from packets.
package struct NodeAddresses: Sendable {
    /// The value is nil if several nodes use the address.
    private var nodes: [IPAddress: Int32?] = [:]

    private static let limit = 4096

    package init() {}

    /// Learns from PING and PONG packets, because other nodes never forward them. Returns whether anything was new.
    mutating func learn(_ description: PacketDescription, from origin: PacketOrigin) -> Bool {
        guard case .node(_, let node) = description.sender, [.ping, .pong].contains(description.candidate?.kind) else {
            return false
        }
        let address = origin.source.address
        if let known = nodes[address] {
            guard known != nil, known != node else { return false }
            nodes[address] = .some(nil)
        } else {
            guard nodes.count < NodeAddresses.limit else { return false }
            nodes[address] = node
        }
        return true
    }

    package func node(at endpoint: IPEndpoint) -> String? { (nodes[endpoint.address] ?? nil).map { "\($0)" } }

    /// Returns the sender and the receiver of a packet, and the node that forwards it.
    package func ends(of line: PacketLine) -> (sender: String, receiver: String, forwarder: String?) {
        let source = node(at: line.source)
        let destination = node(at: line.destination)
        let sender = line.sender ?? source ?? line.source.address.description
        let receiver = line.receiver ?? destination ?? line.destination.address.description
        func third(_ node: String?) -> String? { node == sender || node == receiver ? nil : node }
        let forwarder = third(source) ?? (line.receiver == nil ? nil : third(destination))
        return (sender, receiver, forwarder)
    }
}
