package import BINMessages
package import BINWire

/// Finds the changes and the gaps in the traffic of one server. It does no I/O and reads no clock.
///
/// A server shows its own changes only while it has someone to tell, and can call a link up although nothing passes (CL-85).
/// So the changes of a kind are complete only while there is a *witness*: a peer in their cluster, of which the traffic shows
/// both directions.
package struct LocalChanges: Sendable {
    package typealias Kind = ClusterRecord.Kind

    private struct Link: Hashable {
        let cluster: Int32
        let peer: Int32
    }

    /// What the traffic has shown of a link since its latest break.
    private struct Signs {
        var heardAt: Duration?
        var isTold = false
        /// The number of segments that the server has repeated since its latest new packet.
        var repeats = 0
        /// The same for the peer.
        var repeatsOfPeer = 0
        /// The latest changes of the peer. A firewall can drop packets that the capture has seen.
        var changedAt: [Kind: Duration] = [:]
        /// The latest time at which repetitions have put those changes in doubt.
        var doubtedAt: Duration?

        /// The first tick at which it was a witness.
        var since: Duration?

        var isWitness: Bool { isTold && heardAt != nil }
    }

    /// The gaps that the caller must pass on, before the change that a packet brings.
    package var gaps: [(gap: ClusterGap, kinds: [Kind])] = []
    /// The clusters in which the server shares records. For other kinds, each cluster counts.
    package var clusters: [Kind: Int32] = [:]
    private let id: Int32
    private var release: Release?
    private var messages: ReleaseMessages
    private var copies = BroadcastCopies()
    private var backlog = Backlog()
    private var links: [Link: Signs] = [:]
    /// Whether the server sends its changes of contacts to a peer, once that has shown. In a federation, it sends them
    /// only within its site (UL-23).
    private var getsContacts: [Int32: Bool] = [:]
    /// The kinds of which a peer has sent changes that the server has not acknowledged. They may arrive even after its death.
    private var undelivered: [Int32: [Kind]] = [:]
    /// Whether the server accepts the latest version of each message; nil if its release is unknown.
    private var acceptance: [MessageKind: (version: Int16?, isAccepted: Bool)]?
    private var isCapturing = true
    /// Whether the server had no witness at the latest tick.
    private var isSilent = false
    /// Whether the traffic could be read at the latest tick, but showed no witness of some kind.
    package private(set) var lacksWitness = false
    private var now = Duration.zero

    /// The reason of a gap that lasts while the traffic cannot be read.
    package static let withoutTraffic = "no traffic shows the changes between two lists"
    private static let linkLimit = 4 * Int(ClustererLimits.nodes)

    package init(of id: Int32, release: Release?) {
        self.id = id
        messages = ReleaseMessages(.newest)
        adopt(release)
    }

    private mutating func adopt(_ release: Release?) {
        (self.release, messages) = (release, ReleaseMessages(release ?? .newest))
        acceptance = release?.treatedAs == nil ? nil : [:]
    }

    /// Notes the release that the server names. Another one is a gap, because its first packets were read by the former rules.
    package mutating func note(release: Release?) {
        guard release != self.release else { return }
        adopt(release)
        note("node \(id) has changed its release")
    }

    /// Returns the kind and the sender of a change, unless the packet is a further copy or no change.
    /// - Parameter addressee: the peer at whose address the packet arrives; nil for any other address.
    package mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, at addressee: Int32? = nil
    ) -> (kind: Kind, node: Int32)? {
        guard let packet = try? OpenedPacket(bytes, header), let node = packet.node else { return nil }
        let (message, cluster) = (messages.kind(of: packet), packet.cluster ?? 0)
        isCapturing = true
        if node == id, let peer = addressee ?? packet.routing?.destination {
            update(Link(cluster: cluster, peer: peer)) { ($0.isTold, $0.repeats) = (true, 0) }
        } else if node != id, addressee == nil,
            message == .ping || message == .pong || packet.routing?.destination == id
        {
            // Other packets may have come through a third node.
            if message == .ping || message == .pong { undelivered[node] = nil }
            update(Link(cluster: cluster, peer: node)) { [now] in
                ($0.heardAt, $0.isTold, $0.repeatsOfPeer) = (now, $0.isTold || message == .pong, 0)
            }
        }
        if message == .fullTopologyUpdate, node == id {
            // A server sends its topology when a link comes up, so that link was down.
            noteInterruption(
                of: Kind.allCases.filter { kind in
                    let others = witnesses(of: kind).count { $0.key != Link(cluster: cluster, peer: addressee ?? id) }
                    return clusters[kind] ?? cluster == cluster && others < (addressee == nil ? 2 : 1)
                })
        }
        // While the server is silent, other servers on its machine may still show their changes.
        guard let receiver = packet.routing?.destination, node == id || receiver == id || isSilent else { return nil }
        if message == .syncEnd, receiver == id, let layout = messages.layouts.sync {
            let name = (try? SyncEnd(decoding: packet, in: layout))?.capability.string(in: bytes)
            note("node \(id) has synced with node \(node)", in: Kind.allCases.filter { $0.capability == name })
            return nil
        }
        guard let kind = Kind(capability: packet.capability) else { return nil }
        if node != id, receiver == id, kind.subject != nil {
            if let message, !accepts(packet, as: message) { return nil }
            update(Link(cluster: cluster, peer: node)) { [now] in $0.changedAt[kind] = now }
        }
        let isFirst = copies.isFirst(bytes.extracting(droppingLast: 4), to: Int(receiver))
        if kind == .contact, node == id, getsContacts.count < Self.linkLimit {
            getsContacts[receiver] = true
            if isFirst { noteOwnContactChange() }
        }
        return isFirst ? (kind, node) : nil
    }

    /// Returns whether the server applies a packet. It drops some versions of other releases.
    private mutating func accepts(_ packet: borrowing OpenedPacket, as message: MessageKind) -> Bool {
        guard acceptance != nil else { return true }
        if let known = acceptance?[message], known.version == packet.version { return known.isAccepted }
        let isAccepted = messages.messageType(of: packet)?.isAccepted(packet.version, by: messages.release) ?? true
        acceptance?[message] = (packet.version, isAccepted)
        return isAccepted
    }

    /// Returns whether the traffic can be read, but has had no packet of a peer for longer than between two PINGs.
    package func isUnheard(_ peer: Int32) -> Bool {
        isCapturing && now > .seconds(5) && !links.contains { $0.peer == peer && $1.heardAt != nil }
    }

    /// Whether a witness is known to get the server's changes of contacts.
    package var showsContacts: Bool { witnesses(of: .contact).keys.contains { getsContacts[$0.peer] == true } }

    /// Notes that the server has changed a contact within the last three seconds, so that each peer should get a packet.
    package mutating func noteOwnContactChange() {
        guard links.keys.contains(where: { getsContacts[$0.peer] == nil }) else { return }
        for (link, signs) in witnesses(of: .contact) where now - (signs.since ?? now) > .seconds(3) {
            if getsContacts.count < Self.linkLimit { getsContacts[link.peer] = getsContacts[link.peer] ?? false }
        }
    }

    private mutating func update(_ link: Link, _ change: (inout Signs) -> Void) {
        if links.count < Self.linkLimit || links[link] != nil { change(&links[link, default: Signs()]) }
    }

    private func witnesses(of kind: Kind) -> [Link: Signs] {
        links.filter { link, signs in
            signs.isWitness && clusters[kind] ?? link.cluster == link.cluster
                && (kind != .contact || getsContacts[link.peer] != false)
        }
    }

    package mutating func connectionEnded(with peer: Int32) {
        noteLateness(of: peer)
        connectionRefused(by: peer)
    }

    package mutating func connectionRefused(by peer: Int32) {
        let before = Kind.allCases.filter { !witnesses(of: $0).isEmpty }
        doubtChanges(of: peer, since: now - .seconds(2))
        links = links.filter { $0.key.peer != peer }
        noteInterruption(of: before.filter { witnesses(of: $0).isEmpty })
    }

    /// Notes that the server sends bytes again, because a peer has not acknowledged them.
    package mutating func segmentRepeated(to peer: Int32) {
        for link in links.keys where link.peer == peer { links[link]?.repeats += 1 }
    }

    /// Notes that a peer sends bytes again, because the server has not acknowledged them. One repetition is normal.
    ///
    /// The changes in those bytes are a gap now, and again when they arrive. Repetitions in between change neither server nor copy.
    package mutating func segmentRepeated(by peer: Int32) {
        let own = links.keys.filter { $0.peer == peer }
        for link in own { links[link]?.repeatsOfPeer += 1 }
        guard own.contains(where: { links[$0]?.repeatsOfPeer ?? 0 > 1 }) else { return }
        // TCP gives up after about a quarter of an hour.
        let earliest = now - .seconds(1000)
        undelivered[peer] = kinds(changedBy: peer, since: earliest)
        doubtChanges(of: peer, since: own.compactMap { links[$0]?.doubtedAt }.reduce(earliest, max))
        for link in own { links[link]?.doubtedAt = now }
    }

    /// Notes that bytes which a peer has repeated may have reached the server now.
    package mutating func noteLateness(of peer: Int32) {
        note("changes of node \(peer) may have reached node \(id) late", in: undelivered[peer] ?? [])
    }

    private mutating func doubtChanges(of peer: Int32, since time: Duration) {
        note("changes of node \(peer) may not have reached node \(id)", in: kinds(changedBy: peer, since: time))
    }

    private func kinds(changedBy peer: Int32, since time: Duration) -> [Kind] {
        Kind.allCases.filter { kind in
            links.contains { $0.peer == peer && $1.changedAt[kind].map { $0 >= time } == true }
        }
    }

    /// Notes a loss. The frames may have shown the end of any link.
    package mutating func framesLost() { forgetLinks("the capture has lost frames") }

    /// Notes that the system has dropped frames, because they were not read in time.
    package mutating func captureOverflowed() {
        backlog.noteLoss(at: now)
        framesLost()
    }

    /// Notes how long a packet has waited in the capture. More than a minute means that the clock was set.
    package mutating func note(delay: Duration) { if delay < .seconds(60) { backlog.note(delay: delay, at: now) } }

    /// Whether the traffic arrives faster than it is read.
    package var isBehind: Bool { backlog.isBehind(at: now) }

    package mutating func captureRenewed() {
        forgetLinks("the capture began anew, because node \(id) has other peers or ports")
    }

    private mutating func forgetLinks(_ reason: String) {
        links = [:]
        note(reason)
    }

    package mutating func captureEnded() { (links, isCapturing) = ([:], false) }

    /// Repeats the gap that lasts while the server has no witness.
    /// - Parameter uptime: the time on a clock that is never set.
    package mutating func tick(at uptime: Duration) {
        now = uptime
        links = links.mapValues { signs in
            var signs = signs
            if now - (signs.heardAt ?? now) >= .seconds(10) { signs.heardAt = nil }
            signs.since = signs.isWitness ? signs.since ?? now : nil
            return signs
        }
        let unseen = Kind.allCases.filter { witnesses(of: $0).isEmpty }
        isSilent = unseen.count == Kind.allCases.count
        let reason =
            "node \(id) exchanges no packets with another node, so its traffic shows no changes; a member would get them"
        let isFederated = unseen == [.contact] && links.contains { $1.isWitness && getsContacts[$0.peer] == false }
        let federation =
            "node \(id) sends its changes of contacts to no peer, as in a federation with one server per site; "
            + "a member with its SIP address would get them"
        note(isFederated ? federation : isCapturing ? reason : Self.withoutTraffic, in: unseen)
        lacksWitness = isCapturing && !isFederated && !unseen.isEmpty
    }

    /// Returns why changes of a kind may not show at present, although none is known to be lost.
    package func doubt(about kind: Kind) -> ClusterGap? {
        if isBehind { return ClusterGap("the traffic of node \(id) arrives faster than it can be read", node: id) }
        // TCP holds back new bytes while it repeats others. One repetition is normal.
        guard case let witnesses = witnesses(of: kind), let peer = witnesses.keys.map(\.peer).min(),
            witnesses.values.allSatisfy({ $0.repeats > 1 })
        else { return nil }
        return ClusterGap("node \(peer) does not acknowledge the packets of node \(id); check the network", node: peer)
    }

    private mutating func noteInterruption(of kinds: [Kind]) {
        note("the links of node \(id) were interrupted", in: kinds)
    }

    private mutating func note(_ reason: String, in kinds: [Kind] = Kind.allCases) {
        if !kinds.isEmpty { gaps.append((ClusterGap(reason, node: id), kinds)) }
    }
}

extension Message {
    fileprivate static func isAccepted(_ version: Int16?, by release: Release) -> Bool {
        Layout.allCases.first { releases(in: $0).contains(release) }.map { reading(version: version, in: $0) != nil }
            ?? true
    }
}
