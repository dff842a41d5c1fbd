/// A lease that expired, or a candidacy that failed.
package struct LeaseSetback: Hashable, Sendable {
    package enum Answer: CaseIterable, Sendable { case silent, late, notReady, refused }

    package enum Cause: Hashable, Sendable {
        /// The voters that gave no vote in time.
        case votes([Int32: Answer])
        /// A preferred node asked at the same time.
        case preferred(Int32)
        /// The node did not run when its renewals were due.
        case paused
        /// Another system, such as etcd, did not renew the lease.
        case outside
    }

    /// A number that differs from that of the previous setback.
    package let number: Int
    package let wasOwner: Bool
    package let cause: Cause

    /// The cause, as a phrase after "because".
    package var reason: String {
        switch cause {
        case .preferred(let node): return "node \(node), which is preferred, asked at the same time"
        case .paused: return "its process was paused or overloaded"
        case .outside: return "etcd did not renew it in time"
        case .votes(let answers):
            let parts = Answer.allCases.compactMap { answer -> String? in
                let nodes = answers.filter { $0.value == answer }.keys.sorted().map(String.init)
                guard !nodes.isEmpty else { return nil }
                return "\(nodes.count == 1 ? "node" : "the nodes") \(nodes.joined(separator: ", ")) \(answer.phrase)"
            }
            return parts.isEmpty ? "the votes came too late" : parts.joined(separator: ", and ")
        }
    }
}

extension LeaseSetback.Answer {
    fileprivate var phrase: String {
        switch self {
        case .silent: "did not answer"
        case .late: "answered too late for the duration of a lease"
        case .notReady: "did not vote yet after a first start"
        case .refused: "refused the vote"
        }
    }
}
