package import BINCluster
package import BINMember
import BINReplica
package import BINSources
package import BINWeb
import Scheduling

extension ServicePart {
    /// Runs a source for the parts that observe it.
    package static func source(_ source: any ClusterSource) -> ServicePart {
        ServicePart(services: [Job.once(source.run)])
    }

    /// Runs a cluster member, and reports its events. It fails if all other nodes ignore the member.
    /// - Parameter reload: the action for SIGHUP.
    package static func member(
        _ node: ClusterNode, _ output: any EventOutput, _ metrics: PrometheusRegistry, reload: Action?
    ) -> ServicePart {
        let events = node.events()
        let watch = Job.once {
            // Waits for several attempts, because servers do not answer while they load their data.
            try await Task.wait(for: node.configuration.member.timing.nodeTimeout * 5)
            let others = await node.snapshot.nodes.filter(\.isEnabled)
            if let first = others.first, others.allSatisfy(\.ignoresMember) {
                throw SessionError.notReached(.notLinkedBack(first.node))
            }
        }
        return ServicePart(
            services: [Job.reporting(to: output) { await report(events, to: output) }, watch, Job(node.join)],
            site: ClusterSite(node, metrics: metrics).respond, reloads: reload.map { [$0] } ?? [],
            check: { _ = await node.snapshot })
    }

    private static func report(_ events: AsyncStream<NodeEvent>, to output: any EventOutput) async {
        var strangers: Set<Int32> = []
        for await event in events {
            if var report = event.event.report {
                // Adds the hint for at most 128 nodes, because a hostile sender can invent any number of ids.
                if case .refused(let refusal) = event.event, refusal.reason == .unknownNode, strangers.count < 128,
                    strangers.insert(refusal.node).inserted
                {
                    report.sentence += "; name it with --from \(refusal.node)=URL, or admit all nodes with --open"
                }
                output.show(report)
            }
            if output.isClosed { return }
        }
    }

    /// Keeps the copy of a follower current, so that other nodes can sync from it, and reports when it is not.
    package static func serving(_ follower: LiveFollower, of source: MemberSource, _ output: any EventOutput)
        -> ServicePart
    {
        let kinds = follower.offeredKinds
        follower.attach(to: source)
        follower.act { $0.follow(kinds) }
        let reports = CurrencyReports(printer: output, changes: [follower.latestGap.subscribers]) {
            follower.act { $0.gap(in: kinds)?.reason }
        }
        return ServicePart(services: [Job { await follower.recover(from: source) }, reports])
    }
}

extension LiveFollower {
    /// Creates the follower of the contacts and dialogs that a member is configured to serve; nil if it serves none.
    package convenience init?(servedBy member: MemberConfiguration) {
        var offers: [ClusterRecord.Kind: CopyOffer] = [:]
        for capability in member.capabilities where capability.servesSync {
            guard let kind = ClusterRecord.Kind(capability: "\(capability.name)"), kind.subject != nil else { continue }
            // A configuration file can ask for serving without a sync. Such a node starts the cluster.
            let delay: Duration? = !capability.syncsAtStart ? .zero : member.isSeed ? member.timing.seedFallback : nil
            offers[kind] = CopyOffer(isStanding: true, seedDelay: delay)
        }
        guard !offers.isEmpty else { return nil }
        self.init(Follower(release: member.release, seed: .random(in: 0 ... .max)), offers: offers)
    }
}
