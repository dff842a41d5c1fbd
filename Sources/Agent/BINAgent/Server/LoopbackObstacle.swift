import BINCluster
import ManagementProtocol

/// The reason why the member of an agent misses changes of its server. Its description is a phrase after "because".
struct LoopbackObstacle: Equatable, Sendable, CustomStringConvertible {
    enum Cause: Equatable, Sendable {
        case noAnswerYet
        case noRow(cluster: Int32)
        /// The member cannot run, for the reason in a sentence of the failed part.
        case failed(String)
        case rowRemoved(LoopbackNode)
        case rowChanged(LoopbackNode)
        case addressNotFound
        /// The server tells its address only while it has a link.
        case addressHidden
        case unlisted(LoopbackNode)
        case disabled(LoopbackNode)
        case unlinked(LoopbackNode)
        case awaitsOtherLink
        /// The node would be new to the servers, and that is not shown to be harmless.
        case endangersCalls(JoinVerdict)
        /// The link could make the server hang when it stops, for the reason in this phrase.
        case endangersStop(String)
        /// The link is up, but the member has reported a gap with this phrase.
        case gap(String)
    }

    let cause: Cause
    /// The server in a sentence, such as `node 1`.
    let server: String

    /// What lets a node come up that stays down on purpose, as sentences; nil for the other causes.
    var remedy: String? {
        switch cause {
        case .endangersCalls(.unknown):
            "Run an agent with the same key beside each server, and name other members as 'heal: {mode: on, readers: [ID]}'. "
                + "If this lasts, \(JoinVerdict.remedy). 'allow-dialog-sync: true' lets the node come up without evidence."
        case .endangersCalls: "On each server, \(JoinVerdict.remedy). The node then comes up by itself."
        case .endangersStop: "Run the server as opensips.service, or \(StopTraffic.remedy)."
        default: nil
        }
    }

    /// Whether the node stays down until an operator acts, so that nothing should wait for its link.
    var isLasting: Bool {
        switch cause {
        case .endangersCalls(let verdict): verdict.isHarmful
        case .endangersStop: true
        default: false
        }
    }

    var description: String {
        switch cause {
        case .noAnswerYet: "the server has not answered yet"
        case .noRow(let cluster): "\(server) lists no loopback node in cluster \(cluster)"
        case .failed(let reason), .gap(let reason), .endangersStop(let reason): reason
        case .endangersCalls(let verdict): verdict.objection ?? ""
        case .rowRemoved(let row): "\(server) no longer lists \(row)"
        case .rowChanged(let row): "the loopback node \(row) has changed; restart the agent"
        case .addressNotFound: "the agent has not found the BIN address of \(server) yet"
        case .addressHidden: "the BIN address of \(server) is unknown until it has a link"
        case .unlisted(let row): "\(server) does not list \(row)"
        case .disabled(let row): "\(server) has disabled \(row); clusterer_set_status enables it"
        case .unlinked(let row): "\(server) has no link to \(row)"
        case .awaitsOtherLink: "the agent joins only after \(server) has a link to another server"
        }
    }
}
