package import BINMessages
package import BINWire

/// Finds the changes and the gaps in the traffic of one server. It does no I/O and reads no clock.
package struct LocalChanges: Sendable {
    private typealias Kind = ClusterRecord.Kind

    /// The gaps that the caller must pass on, before the change that a packet brings.
    package var gaps: [(gap: ClusterGap, kinds: [ClusterRecord.Kind])] = []
    private let id: Int32
    private let messages: ReleaseMessages
    private var copies = BroadcastCopies()
    /// When each peer last got a packet of the server, unless its connection has ended since. A server shows its
    /// changes only while it has someone to tell, and can call a link up although nothing passes (CL-85).
    private var witnesses: [Int32: Duration] = [:]
    private var isCapturing = true
    /// Whether the server had no witness at the latest tick.
    private var isSilent = false
    private var now = Duration.zero

    /// The reason of a gap that lasts while the traffic cannot be read.
    package static let withoutTraffic = "no traffic shows the changes between two lists"

    package init(of id: Int32, release: Release?) {
        self.id = id
        messages = ReleaseMessages(release ?? .newest)
    }

    /// Returns the kind and the sender of a change, unless the packet is a further copy or no change.
    package mutating func receive(_ bytes: RawSpan, _ header: PacketHeader) -> (kind: ClusterRecord.Kind, node: Int32)?
    {
        guard let packet = try? OpenedPacket(bytes, header), let node = packet.node else { return nil }
        let message = messages.kind(of: packet)
        isCapturing = true
        if let peer = node == id ? packet.routing?.destination : message == .pong ? node : nil,
            witnesses.count <= ClustererLimits.nodes
        {
            witnesses[peer] = now
        }
        // A server sends its topology when a link comes up, so that link was down.
        if message == .fullTopologyUpdate, node == id, witnesses.count < 2 { noteInterruption() }
        // While the server is silent, other servers on its machine may still show their changes.
        guard let receiver = packet.routing?.destination, node == id || receiver == id || isSilent else { return nil }
        if message == .syncEnd, receiver == id, let layout = messages.layouts.sync {
            let name = (try? SyncEnd(decoding: packet, in: layout))?.capability.string(in: bytes)
            note("node \(id) has synced with node \(node)", in: Kind.allCases.filter { $0.capability == name })
            return nil
        }
        guard let kind = packet.capability.validatedString().flatMap(Kind.init(capability:)),
            copies.isFirst(bytes.extracting(droppingLast: 4), to: Int(receiver))
        else { return nil }
        return (kind, node)
    }

    package mutating func connectionEnded(with peer: Int32) {
        if witnesses.removeValue(forKey: peer) != nil, witnesses.isEmpty { noteInterruption() }
    }

    package mutating func framesLost() { note("the capture has lost frames") }

    package mutating func captureEnded() { (witnesses, isCapturing) = ([:], false) }

    /// Repeats the gap that lasts while the server has no peer to tell.
    /// - Parameter uptime: the time on a clock that is never set.
    package mutating func tick(at uptime: Duration) {
        now = uptime
        witnesses = witnesses.filter { now - $0.value < .seconds(10) }
        isSilent = witnesses.isEmpty
        if isSilent { note(isCapturing ? "no packets of node \(id) reach another node" : Self.withoutTraffic) }
    }

    private mutating func noteInterruption() { note("the links of node \(id) were interrupted") }

    private mutating func note(_ reason: String, in kinds: [Kind] = Kind.allCases) {
        gaps.append((ClusterGap(reason, node: id), kinds))
    }
}
