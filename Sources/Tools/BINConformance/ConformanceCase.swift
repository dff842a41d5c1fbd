/// A group of conformance cases. The groups run in this order.
/// `requester` comes early, because the target requests syncs only until it has all data.
package enum ConformanceGroup: String, Sendable, CaseIterable {
    case join
    case requester
    case link
    case framing
    case routing
    case sequence
    case flood
    case contacts
    case dialogs
    case cache
    case statuses
    case counters
    case presence
    case donor
    case tags
    case robustness
    case gossip
    case ack
    case table

    /// The heading of the group in reports.
    package var title: String {
        switch self {
        case .join: "Joining"
        case .requester: "Sync with the target as requester"
        case .link: "Links"
        case .framing: "Framing and limits"
        case .routing: "Accepting and forwarding packets"
        case .sequence: "Sequence rule"
        case .flood: "Flooding"
        case .donor: "Sync with the target as donor"
        case .contacts: "Contacts"
        case .dialogs: "Dialogs"
        case .cache: "Keys and values"
        case .statuses: "States of destinations"
        case .counters: "Counters"
        case .presence: "Presence"
        case .tags: "Sharing tags"
        case .robustness: "Robustness"
        case .gossip: "Gossip"
        case .ack: "Acknowledged delivery"
        case .table: "Replicated tables"
        }
    }
}

/// A test that shows whether a live node follows certain rules of the specification.
package struct ConformanceCase: Sendable {
    package let group: ConformanceGroup
    /// The number of the case in its group, from 1. Numbers of removed cases are not used again.
    package let number: Int
    /// The rules of the specification that the case checks, such as `FR-28`.
    package let rules: [String]
    /// A description of the packets that the runner sends.
    package let sent: String
    /// A description of the expected reaction.
    package let expected: String
    let run: Run

    enum Run: Sendable {
        /// Tests a member of an OpenSIPS cluster.
        case cluster(@Sendable (Conversation) async throws -> ConformanceVerdict)
        /// Tests a member of a gossip cluster.
        case gossip(@Sendable (GossipConversation) async throws -> ConformanceVerdict)
        /// Tests a receiver of acknowledged streams, on a new connection.
        case ack(@Sendable (AckConversation, ConformanceTarget) async throws -> ConformanceVerdict)
        /// Tests the producer of a table, on a new connection.
        case table(@Sendable (TableConversation, ConformanceTarget) async throws -> ConformanceVerdict)
    }

    init(
        _ group: ConformanceGroup, _ number: Int, _ rules: [String], sent: String, expected: String,
        run: @escaping @Sendable (Conversation) async throws -> ConformanceVerdict
    ) {
        (self.group, self.number, self.rules) = (group, number, rules)
        (self.sent, self.expected, self.run) = (sent, expected, .cluster(run))
    }

    init(
        gossip number: Int, _ rules: [String], sent: String, expected: String,
        run: @escaping @Sendable (GossipConversation) async throws -> ConformanceVerdict
    ) {
        (group, self.number, self.rules) = (.gossip, number, rules)
        (self.sent, self.expected, self.run) = (sent, expected, .gossip(run))
    }

    init(
        ack number: Int, _ rules: [String], sent: String, expected: String,
        run: @escaping @Sendable (AckConversation, ConformanceTarget) async throws -> ConformanceVerdict
    ) {
        (group, self.number, self.rules) = (.ack, number, rules)
        (self.sent, self.expected, self.run) = (sent, expected, .ack(run))
    }

    init(
        table number: Int, _ rules: [String], sent: String, expected: String,
        run: @escaping @Sendable (TableConversation, ConformanceTarget) async throws -> ConformanceVerdict
    ) {
        (group, self.number, self.rules) = (.table, number, rules)
        (self.sent, self.expected, self.run) = (sent, expected, .table(run))
    }

    /// The name of the case, such as `framing/3`.
    package var id: String { "\(group.rawValue)/\(number)" }

    /// Whether the case sends invalid packets, which may crash a target with bugs.
    package var isHostile: Bool { group == .robustness }

    /// The kind of target that the case tests.
    package var role: ConformanceTarget.Role {
        switch run {
        case .cluster: .member
        case .gossip: .gossipMember
        case .ack: .acknowledgingReceiver
        case .table: .tableProducer
        }
    }

    /// All cases in the order in which they run.
    package static var all: [ConformanceCase] {
        joinCases + requesterCases + linkCases + framingCases + routingCases + sequenceCases + floodCases + contactCases
            + dialogCases + cacheCases + statusCases + counterCases + presenceCases + donorCases + tagCases
            + robustnessCases + hostileContactCases + hostileDialogCases
            + hostileDonorCases + hostileRequestCases + gossipCases + ackCases + tableCases
    }
}

/// The result of a conformance case.
package enum ConformanceVerdict: Hashable, Sendable {
    /// The target reacted as expected. The text describes the reaction.
    case passed(String)
    /// The target reacted differently. The text describes its reaction.
    case failed(String)
    /// The case does not apply to the target. The text gives the reason.
    case skipped(String)

    package var name: String {
        switch self {
        case .passed: "passed"
        case .failed: "failed"
        case .skipped: "skipped"
        }
    }

    package var detail: String {
        switch self {
        case .passed(let text), .failed(let text), .skipped(let text): text
        }
    }

    static func check(_ isExpected: Bool, _ seen: String) -> ConformanceVerdict {
        isExpected ? .passed(seen) : .failed(seen)
    }
}
