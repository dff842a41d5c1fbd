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
        /// The link is up, but the member has reported a gap with this phrase.
        case gap(String)
    }

    let cause: Cause
    /// The server in a sentence, such as `node 1`.
    let server: String

    var description: String {
        switch cause {
        case .noAnswerYet: "the server has not answered yet"
        case .noRow(let cluster): "\(server) lists no loopback node in cluster \(cluster)"
        case .failed(let reason), .gap(let reason): reason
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
