package import BINMessages

// How a member learns, while it is still down, which nodes share dialogs (GU-17).

/// The terms of a member that has no other evidence that joining is harmless.
package struct JoinCondition: Hashable, Sendable {
    /// Why nothing more is known of the servers, as a phrase after "because".
    let doubt: String
    /// The option with which the user joins in any case.
    let consent: String

    package init(doubt: String, consent: String) {
        self.doubt = doubt
        self.consent = consent
    }
}

/// What a member knows before it answers the first PING of a node.
struct Clearance: Hashable, Sendable {
    /// The nodes that the node has listed with their capabilities, and whether each is a server that shares dialogs.
    var sharers: [Int32: Bool]?
    var unansweredPings = 0
    /// The field `requestsNodeList` of the latest of these.
    var requestsNodeList: Int32 = 1
    var isGranted = false

    /// A server gives a link up after this number of PINGs.
    static let pingLimit = 4
}

extension ClusterMember {
    /// Asks a node for the capabilities of all nodes. This member stays down.
    package mutating func askWhoSharesDialogs(_ id: Int32, at now: Instant) {
        self.now = now
        guard let index = table.index(of: id), !configuration.comesUp else { return }
        if configuration.sharesID { capabilitySequence = -1 }
        sendCapabilities(to: index, requiresReply: true)
    }

    /// Returns the nodes that, by the latest answer of a node, are no servers or share no dialogs.
    package func nodesWithoutDialogs(accordingTo id: Int32) -> Set<Int32> {
        let sharers = table.index(of: id).flatMap { table[$0].clearance.sharers } ?? [:]
        return Set(sharers.filter { !$0.value }.keys)
    }

    /// Returns whether a PING of a node may be answered. Otherwise asks the node for its capabilities.
    mutating func mayAnswer(_ ping: Ping, of index: Int) -> Bool {
        guard let condition = configuration.joinCondition, !table[index].clearance.isGranted else { return true }
        let (id, clearance) = (table[index].id, table[index].clearance)
        let doubt = clearance.sharers == nil ? "it does not tell its capabilities" : condition.doubt
        let servers = (clearance.sharers?.mapValues(Optional.some) ?? [id: nil]).map { node, sharesDialogs in
            var facts = JoinFacts(of: node, calls: .unknown(doubt))
            facts.release = table.index(of: node).map { table[$0].dialect.release } ?? dialect.release
            facts.sharesDialogs = sharesDialogs
            return facts
        }
        guard let refusal = JoinRefusal(JoinVerdict(servers), unless: condition.consent) else {
            table[index].clearance.isGranted = true
            return true
        }
        // A silent node gets no answer, but does not end a membership that another node has cleared.
        let isMember = table.indices.contains { table[$0].clearance.isGranted }
        if clearance.sharers != nil || clearance.unansweredPings >= Clearance.pingLimit - 1 && !isMember {
            joinRefusal = joinRefusal ?? refusal
        } else {
            table[index].clearance.unansweredPings = min(clearance.unansweredPings + 1, Clearance.pingLimit)
            table[index].clearance.requestsNodeList = ping.requestsNodeList
            requestCapabilities(from: index)
        }
        return false
    }

    /// Takes the list of a node, and answers its waiting PING. A node without a link to this member sends only whole lists.
    mutating func noteSharers(in update: CapabilityUpdate, _ packet: RawSpan, of index: Int, from source: PacketSource)
    {
        let isWanted = configuration.joinCondition != nil ? !table[index].clearance.isGranted : !configuration.comesUp
        guard isWanted, update.path.isDirect else { return }
        let others = update.nodes.filter { $0.node != configuration.node }
        table[index].clearance.sharers = Dictionary(others.map { ($0.node, $0.isDialogServer(in: packet)) }) {
            $0 || $1
        }
        guard table[index].clearance.unansweredPings > 0 else { return }
        var ping = Ping()
        ping.requestsNodeList = table[index].clearance.requestsNodeList
        takePing(ping, index, source)
    }
}
