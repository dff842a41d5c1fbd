import AgentProtocol
import BINAnalysis
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINQuestions
import BINSources
import BINWeb
import ManagementProtocol
import Scheduling

extension HealingService {
    /// Frees the links that a doctor has found stuck at the own server, each at most once a minute (HE-29).
    func freeLinks(_ place: Place, _ packets: RecordPackets, _ own: OwnHost, _ others: OtherHosts) async throws {
        var tried: [Int32: TimePoint] = [:]
        while true {
            try await Task.wait(for: .seconds(1))
            tried = tried.filter { .now - $0.value < .seconds(60) }
            let peers = own.server?.clusters[place.cluster]?.peers ?? [:]
            let probed = peers.filter { $1.link == "Probe" && $0 != place.row && tried[$0] == nil }.keys
            guard !probed.isEmpty, let member = own.logs.members.member(in: place.cluster)?.node,
                let doctor = own.doctors.first(where: { $0.id == place.cluster })
            else { continue }
            // The other rules tell a link that really fails from one that is stuck. Here, one of them may hide it for good,
            // because a stuck link has no traffic that would end an earlier finding.
            let reported = others.table.act { $0.hosts }.values.filter(\.isKnown).flatMap(\.report.findings)
                .compactMap(Finding.init(json:)).filter { $0.place.cluster ?? own.console.doctor.id == place.cluster }
            for finding in doctor.cluster.findings() + reported where finding.rule == "stuck-link" {
                guard let link = finding.place.link, link.from == place.node, probed.contains(link.to),
                    tried[link.to] == nil
                else { continue }
                tried[link.to] = .now
                await pass([packets.repair(freeingLinkTo: link.to, among: Array(peers.keys))], by: member, place)
            }
        }
    }

    /// Tells the own server of the peers whose synced state it has missed (HE-30, HE-31).
    func correctCapabilities(_ place: Place, _ packets: RecordPackets, _ own: OwnHost, _ others: OtherHosts)
        async throws
    {
        var (linkedSeconds, wait) = (0, DonorWait(packets))
        while true {
            try await Task.wait(for: .seconds(1))
            linkedSeconds = own.logs.members.isLinked(in: place.cluster) ? linkedSeconds + 1 : 0
            guard linkedSeconds > 2, let member = own.logs.members.member(in: place.cluster)?.node else {
                wait = DonorWait(packets)
                continue
            }
            let peers = own.server?.clusters[place.cluster]?.peers ?? [:]
            let hosts = others.table.act { $0.hosts }.filter { $1.isKnown && peers[$0]?.link == "Up" }
            let synced = hosts.mapValues { host in
                let listing = host.report.otherListings[place.cluster] ?? host.report.listing
                return listing?.capabilities.filter(\.value).map(\.key) ?? []
            }
            let withContacts = Set(synced.filter { $1.contains(CapabilityName.contacts) }.keys)
            let (nodes, now) = (Array(peers.keys), thread.clock.now)
            if !withContacts.isEmpty, let request = sharers.act({ $0?.requestForTable(among: nodes, at: now) }) {
                await member.pass(request, to: place.node)
            }
            var repairs = wait.repairs(awaited: state.act { $0.awaited }, synced: synced, among: nodes, at: now)
            if repairs.isEmpty {
                repairs = sharers.act { $0?.repairs(synced: withContacts, among: nodes, at: now) } ?? []
            }
            if !repairs.isEmpty { await pass(repairs, by: member, place) }
        }
    }

    private func pass(_ repairs: [Repair], by member: ClusterNode, _ place: Place) async {
        journal.act { $0.note(repairs, on: place.node, at: .now) }
        guard settings.mode == .on else { return }
        for packet in repairs.flatMap(\.packets) { await member.pass(packet, to: place.node) }
    }
}
