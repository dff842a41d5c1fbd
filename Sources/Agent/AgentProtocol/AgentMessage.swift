package import BINHealing
package import BINMessages
package import BINReplica
import BINWire

/// A request of one agent to another, or its answer (Spec/extensions/agent.md).
package struct AgentMessage: Equatable, Sendable {
    package enum Content: Equatable, Sendable {
        /// A request for a report. If the caller has the latest one, whose serial number is `known`, the answer may `wait`.
        case askReport(known: Int32? = nil, wait: Int32 = 0)
        /// A request to read the server again soon. The answer is a report.
        case askReading
        case report(HostReport)
        /// The answer to a caller who has the latest report.
        case sameReport
        case compare(ClusterRecord.Kind, [RecordDigest.Question])
        case compared([RecordDigest.Answer])
        case search(RecordSearch)
        case found(FoundRecords)
        /// A request of the agent of `reader` for the changes from a position on.
        case askChanges(reader: Int32, next: Int64?, wait: Int32 = 0)
        case changes(ChangePage)
        case askLedger(LedgerRequest)
        case ledger(LedgerPage)
        case sameLedger(LedgerPage.Repetition)
        case askSnapshot(SnapshotRequest)
        case snapshot([UInt8])
        /// The request of a program, which another agent passes on (PG-12), and its answer.
        case askSite(method: String, target: String, type: String, body: [UInt8], wait: Int32)
        case site(status: Int32, body: [UInt8])
        /// The reason why a request is not answered, as a phrase after "because".
        case refusal(String)
        /// A message of a later version.
        case unknown(isAnswer: Bool)

        package var isAnswer: Bool {
            switch self {
            case .askReport, .askReading, .compare, .search, .askChanges, .askLedger, .askSnapshot, .askSite: false
            case .report, .sameReport, .compared, .found, .changes, .ledger, .sameLedger, .snapshot, .site, .refusal:
                true
            case .unknown(let isAnswer): isAnswer
            }
        }

        /// The time for which the answer to a request may wait for news (AG-23).
        package var wait: Duration {
            switch self {
            case .askReport(_, let wait), .askChanges(_, _, let wait), .askSite(_, _, _, _, let wait):
                .milliseconds(wait)
            case .askLedger(let request): .milliseconds(request.wait)
            default: .zero
            }
        }
    }

    /// The largest message, in bytes. It leaves room for the encryption within one packet.
    package static let sizeLimit = 60_000

    /// The longest time for which an answer waits for news, in milliseconds.
    package static let longestWait: Int32 = 3000

    /// The path at which an agent takes the requests of commands (AG-15).
    package static let path = "/v1/agents"

    /// A random number, which the answer repeats.
    package var number: Int32
    /// The node that is asked, also in the answer.
    package var node: Int32
    package var content: Content
    /// The cluster of the gossip, and the process run of the agent that is asked (AG-25). Commands send neither.
    package var cluster: Int32?
    package var run: Int32?

    package init(_ content: Content, number: Int32, node: Int32) {
        self.content = content
        self.number = number
        self.node = node
    }
}

/// A page of the records that match a text, in an order that is the same on all hosts (AG-13).
package struct RecordSearch: Hashable, Sendable {
    package var kind: ClusterRecord.Kind
    /// A part of a name; empty for all records.
    package var text: String
    /// Whether the text is the whole name of a user.
    package var isUser: Bool
    /// The position at which the previous page ended.
    package var after: UInt64?
    /// The largest number of addresses of record or Call-IDs.
    package var limit: Int

    package static let limits = 1...1000

    package init(_ kind: ClusterRecord.Kind, text: String, isUser: Bool = false, after: UInt64? = nil, limit: Int) {
        self.kind = kind
        self.text = text
        self.isUser = isUser
        self.after = after
        self.limit = limit
    }
}

/// The answer to a ``RecordSearch``.
package struct FoundRecords: Hashable, Sendable {
    /// Whether the contacts have their branch flags as bits, as on servers before 3.6.
    package var hasFlagBits = false
    /// The records as the packets of a sync.
    package var packets: [UInt8] = []
    /// The position of the last record, if more may follow.
    package var next: UInt64?
    /// Whether the server certainly has no other matching record up to there.
    package var isComplete = false

    package init() {}

    /// The release whose layouts the packets have (AG-14).
    package var release: Release { ReplicationLayouts.release(withFlagBits: hasFlagBits) }

    /// Decodes the packets as a sync from `node`. Returns nil if they are damaged.
    package func replica(of node: Int32) -> Replica? {
        var copy = ExactCopy(release: release)
        var splitter = StreamSplitter()
        var position = 0
        let bytes = packets.span.bytes
        while position < bytes.byteCount {
            guard let frame = try? splitter.next(in: bytes, at: &position), let start = frame.chunkOffset else {
                return nil
            }
            copy.apply(bytes.extracting(start..<start + frame.header.length), frame.header, from: node)
        }
        return copy.loss == nil ? copy.replica : nil
    }
}

/// The reason why a message of an agent cannot be used, as a phrase after "because".
package enum AgentFault: Error, Hashable, Sendable, CustomStringConvertible {
    case malformed
    case tooLong

    package var description: String {
        switch self {
        case .malformed: "an agent has sent a message that cannot be read"
        case .tooLong: "a message is longer than \(AgentMessage.sizeLimit) bytes"
        }
    }
}
