import ManagementProtocol
import Phrases
import ServerFacts

/// The answer to the question whether a backup could do the work of the present owner.
package struct Takeover: Hashable, Sendable {
    package enum State: String, CaseIterable, Sendable { case ready, impossible, unproved }

    package let node: Int32
    /// The sharing tags that are not active on the node, and the floating addresses that its host lacks.
    package let subjects: [String]
    package let state: State
    /// The summary of a finding, or a phrase after "not checked"; nil if the backup is ready.
    package let reason: String?
    package let outlook: TakeoverOutlook

    package init(node: Int32, subjects: [String], state: State, reason: String?, outlook: TakeoverOutlook) {
        (self.node, self.subjects, self.state, self.reason, self.outlook) = (node, subjects, state, reason, outlook)
    }

    package var sentence: String {
        let subjects = subjects.listed(atMost: 4)
        return switch state {
        case .ready: "node \(node) is ready for \(subjects)"
        case .impossible: "node \(node) is not ready for \(subjects). \(reason ?? "")"
        case .unproved: "node \(node) is not shown to be ready for \(subjects); not checked: \(reason ?? "")"
        }
    }
}

extension ObservedCluster {
    /// Returns the answer for each server that is the backup of a sharing tag or of a floating address.
    /// - Parameter picture: the findings and blind spots of all hosts.
    package func takeovers(in picture: ClusterPicture) -> [Takeover] {
        let addresses = floatingAddresses
        let faults = picture.findings.filter { $0.severity > .notice }
        return live.servers.sorted { $0.key < $1.key }.compactMap { id, server in
            let missing = addresses.filter { $0.states[id] == .missing }.map { "\($0.address)" }
            let subjects = sites.tags(of: id).filter { server.tags[$0] == false }.sorted() + missing
            guard !subjects.isEmpty else { return nil }
            let outlook = TakeoverOutlook(of: id, in: self, picture.verdict)
            if let fault = faults.first(where: { $0.hindersTakeover(by: id) }) {
                // The fault may cost anything, so nothing is said to survive.
                return Takeover(
                    node: id, subjects: subjects, state: .impossible, reason: fault.summary,
                    outlook: TakeoverOutlook(losses: outlook.losses))
            }
            let unknown = neededSockets(of: id).first { sockets(of: id)?.has($0.name) == nil }
            // Only its file shows whether a backup leaves the work that needs the address to the owner.
            let isUnread = !missing.isEmpty && !configurations.contains { $0.node == id }
            let doubt =
                picture.blindSpots.first
                ?? (isUnread ? "the work of node \(id) as a backup, which only its configuration can show" : nil)
                ?? unknown.map { "whether node \(id) has the socket \($0.name), which only its configuration can show" }
            return Takeover(
                node: id, subjects: subjects, state: doubt == nil ? .ready : .unproved, reason: doubt, outlook: outlook)
        }
    }
}

extension Finding {
    fileprivate func hindersTakeover(by node: Int32) -> Bool {
        switch knownRule?.takeover {
        case .unaffected?: false
        case .hindersNamedServer?: place.node ?? node == node
        case .hindersAll?, nil: true
        }
    }
}
