package import BINGossip
package import BINNode
package import BINWeb

extension ServicePart {
    /// Runs a gossip member, and reports its events.
    /// - Parameters:
    ///   - run: runs the member, if that takes more than its own `run()`.
    ///   - reportsAllKeys: whether to report also the keys that describe a member, and the flags that it owns.
    ///   - reload: the action for SIGHUP.
    package static func gossip(
        _ node: GossipNode, _ member: GossipConfiguration, run: (@Sendable () async throws -> Void)? = nil,
        etcd: EtcdOwnership?, _ output: any EventOutput, reportsAllKeys: Bool, _ metrics: PrometheusRegistry,
        reload: Action?
    ) -> ServicePart {
        let events = node.events()
        let reports = Job.reporting(to: output) {
            for await event in events {
                await report(event.event, of: node, to: output, reportsAllKeys)
                if output.isClosed { return }
            }
        }
        let changes = node.changesOfTables()
        let tables = Job.once { for await change in changes { output.show(change.report) } }
        let running = Listening(service: run.map { Job($0) } ?? node, failure: "cannot listen at \(member.url)")
        return ServicePart(
            services: [reports, tables, running] + (etcd.map { [$0] } ?? []),
            site: GossipSite(node, member, metrics: metrics).respond, reloads: reload.map { [$0] } ?? [])
    }

    /// Reports an event. For a change of the shared state, reports each new value instead.
    private static func report(_ event: GossipEvent, of node: GossipNode, to output: any EventOutput, _ isAll: Bool)
        async
    {
        guard case .stateChanged(let id, let keys) = event else { return output.show(event.report) }
        let descriptions = [GossipKey.url, GossipKey.site, GossipKey.rack, GossipKey.groups]
        for key in keys where isAll || !(descriptions.contains(key) || key.starts(with: "own/".utf8)) {
            guard key != GossipKey.table else { continue }
            output.show(GossipStateChange(node: id, key: key, value: await node.value(key, of: id)).report)
        }
    }
}
