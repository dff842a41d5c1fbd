import AgentProtocol
import BINAnalysis
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINQuestions
import BINServices
import BINSources
import ManagementProtocol
import Scheduling

/// Repairs what a server knows of its links and its peers.
struct LinkDuties: Sendable {
    let run: HealingRun

    private var place: ServerState.Place { run.place }
    private var listedPeers: [Int32: ClusterListing.Peer] { run.local.server?.clusters[place.cluster]?.peers ?? [:] }

    /// Looks at the links about once a second, until the task is cancelled.
    func perform() async throws {
        let ticks = run.alarmAfterTicks()
        var tried: [Int32: TimePoint] = [:]
        var wait = DonorWait(run.packets)
        var linkedSince: TimePoint?
        var doneAt = TimePoint.now
        while true {
            try await ticks.wait()
            guard .now - doneAt >= Polling.server else { continue }
            doneAt = .now
            await freeLinks(&tried)
            linkedSince = run.service.isLinked ? linkedSince ?? .now : nil
            if linkedSince.map({ .now - $0 >= .seconds(2) }) == true {
                await correctCapabilities(&wait)
            } else {
                wait = DonorWait(run.packets)
            }
        }
    }

    /// Frees the links that a doctor has found stuck at the own server, each at most once a minute (HE-29).
    private func freeLinks(_ tried: inout [Int32: TimePoint]) async {
        tried = tried.filter { .now - $0.value < .seconds(60) }
        let peers = listedPeers
        let probed = peers.filter { [tried] in $1.link == .probe && $0 != place.row && tried[$0] == nil }.keys
        guard !probed.isEmpty, run.member != nil,
            let doctor = run.local.doctors.first(where: { $0.id == place.cluster })
        else { return }
        // The other rules tell a link that really fails from one that is stuck. Here, one of them may hide it for good,
        // because a stuck link has no traffic that would end an earlier finding.
        let reported = run.peers.table.act { $0.hosts }.values.filter(\.isKnown).flatMap(\.findings)
            .filter { $0.place.cluster ?? run.local.console.doctor.id == place.cluster }
        for finding in doctor.cluster.findings() + reported where finding.isOf(.stuckLink) {
            guard let link = finding.place.link, link.from == place.node, probed.contains(link.to),
                tried[link.to] == nil
            else { continue }
            tried[link.to] = .now
            await pass([run.packets.repair(freeingLinkTo: link.to, among: Array(peers.keys))])
        }
    }

    /// Tells the own server of the peers whose synced state it has missed (HE-30, HE-31).
    private func correctCapabilities(_ wait: inout DonorWait) async {
        let peers = listedPeers
        let hosts = run.peers.table.act { $0.hosts }.filter { $1.isKnown && peers[$0]?.link == .up }
        let synced = hosts.mapValues { host in
            let listing = host.report.otherListings[place.cluster] ?? host.report.listing
            return listing?.capabilities.filter(\.value).map(\.key) ?? []
        }
        let withContacts = Set(synced.filter { $1.contains(CapabilityName.contacts) }.keys)
        let nodes = Array(peers.keys)
        let now = run.thread.clock.now
        let sharers = run.service.sharers
        if !withContacts.isEmpty, let request = sharers.act({ $0?.requestForTable(among: nodes, at: now) }) {
            await run.writer?.pass([request])
        }
        var repairs = wait.repairs(awaited: run.service.state.act { $0.awaited }, synced: synced, among: nodes, at: now)
        if repairs.isEmpty { repairs = sharers.act { $0?.repairs(synced: withContacts, among: nodes, at: now) } ?? [] }
        if !repairs.isEmpty { await pass(repairs) }
    }

    private func pass(_ repairs: [Repair]) async {
        run.service.journal.act { $0.note(repairs, on: place.node, at: .now) }
        if run.service.settings.mode == .on { await run.writer?.pass(repairs.compactMap(\.write)) }
    }
}
