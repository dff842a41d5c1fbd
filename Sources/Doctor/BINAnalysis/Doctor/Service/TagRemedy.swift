import BINMessages

extension ObservedCluster {
    /// Returns the way to give a sharing tag its one owner.
    /// - Parameters:
    ///   - name: the tag with its cluster, such as `vip/1`.
    ///   - holder: the node that has the address of the tag, if that is known.
    func remedy(forOwnerOf name: String, holder: Int32?) -> (text: String, commands: [String], calls: [ServerCommand]) {
        guard !live.movedTags.keys.contains(DiagnosticRule.tag(in: name)) else {
            let text =
                "The agents move this tag, and would undo an activation by hand. This shows what keeps them from it:"
            return (text, [Self.failoverStatus], [])
        }
        let text =
            holder.map { "Activate the tag on \(self.name($0)), which has the floating address:" }
            ?? DiagnosticRule.activation
        return (text, [], [.activate(tag: name)])
    }

    /// Returns whether the agents keep one of some addresses.
    func isKeptByAgents(_ addresses: [FloatingAddress]) -> Bool {
        addresses.contains { live.movedTags.values.contains($0.address) }
    }

    package static let failoverStatus = "opensips-bin failover status --http 5580"
}
