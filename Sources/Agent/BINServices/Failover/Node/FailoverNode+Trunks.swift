import BINFailover
import BINManagement
import BINMember
import BINMessages
import Logging
import ManagementProtocol
import Scheduling

// The owner of a tag registers its trunks at once, and watches them (FO-13).

extension FailoverNode {
    /// The facts about one process of the server.
    private struct Registrar {
        let start: String?
        let canHaveTrunks: Bool
        var ignoresTags: Bool?
    }

    private static let timeout = Duration.seconds(5)

    /// The lease on each tag that is active on the server.
    private var working: [WireName: UInt64] {
        var leases: [WireName: UInt64] = [:]
        for tag in keeper.tags where tag.isActive == true { leases[tag.name] = tag.lease }
        return leases
    }

    func keepTrunks() async {
        guard let client = server as? ManagementClient else { return }
        // Different tags can have the same fencing number.
        var (registrar, watches) = (Registrar?.none, [WireName: (lease: UInt64, watch: TrunkWatch)]())
        var switcher = await TrunkSwitcher(client, file: configuration.trunkFile, logger: configuration.logger)
        while !Task.isCancelled {
            let (leases, start) = (working, TimePoint.now)
            watches = watches.filter { leases[$0.key] == $0.value.lease }
            await switcher.finish()
            for tag in trunkFaults.keys where leases[tag] == nil { noteTrunks(of: tag, nil) }
            var pause = Duration.seconds(2)
            if !leases.isEmpty, let (trunks, ignoresTags) = try? await readTrunks(client, &registrar) {
                // A long list is read less often.
                pause = trunks.isEmpty ? .seconds(10) : max(pause, min((.now - start) * 20, .seconds(30)))
                for (tag, lease) in leases {
                    let own = trunks.filter { $0.cluster == configuration.cluster && $0.tag == "\(tag)" }
                    var watch = watches[tag]?.watch ?? TrunkWatch()
                    let actions = watch.read(own, ignoresTags: ignoresTags, at: clock.now)
                    watches[tag] = (lease, watch)
                    await switcher.perform(actions) { await self.working[tag] == lease }
                    if !actions.isEmpty { pause = .milliseconds(200) }
                    guard working[tag] == lease else { continue }
                    let remedy = ignoresTags ? "; \(Trunk.remedyForIgnoredTags)" : ""
                    noteTrunks(of: tag, watch.faults.map { $0 + remedy })
                    if let hasFailed = watch.hasFailed {
                        act { $0.setWork(.trunks, of: tag, hasFailed: hasFailed, at: $1) }
                    }
                }
            }
            let end = TimePoint.now + pause
            while .now < end, working == leases, (try? await Task.wait(for: .milliseconds(50))) != nil {}
        }
    }

    private func readTrunks(_ client: ManagementClient, _ known: inout Registrar?) async throws -> ([Trunk], Bool) {
        let start = try await client.start(within: Self.timeout)?.text
        if known == nil || known?.start != start {
            known = Registrar(start: start, canHaveTrunks: try await client.canHaveTrunks(within: Self.timeout))
        }
        guard known?.canHaveTrunks == true else { return ([], false) }
        let trunks = try await client.trunks(within: Self.timeout)
        if known?.ignoresTags == nil, !trunks.isEmpty {
            let ignoresTags = await client.ignoresTagsOfTrunks(within: Self.timeout)
            known?.ignoresTags = ignoresTags
        }
        return (trunks, known?.ignoresTags == true)
    }

    private func noteTrunks(of tag: WireName, _ faults: String?) {
        if let faults, trunkFaults[tag] == nil {
            configuration.logger.warning("\(tag): the server has not registered \(faults)")
        }
        trunkFaults[tag] = faults
        metrics.noteTrunks(of: tag, areFaulty: faults != nil)
    }
}
