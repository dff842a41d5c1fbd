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

extension HealingService {
    /// Frees the links that a doctor has found stuck at the own server, each at most once a minute (HE-29).
    func freeLinks(_ place: Place, _ packets: RecordPackets, _ own: OwnHost, _ others: OtherHosts) async throws {
        var tried: [Int32: ContinuousClock.Instant] = [:]
        while true {
            try await Task.sleep(for: .seconds(1))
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

    /// Tells the own server of the peers whose syncs have ended without its notice (HE-30).
    func correctSharers(_ place: Place, _ own: OwnHost, _ others: OtherHosts) async throws {
        var linkedSeconds = 0
        while true {
            try await Task.sleep(for: .seconds(1))
            linkedSeconds = own.logs.members.isLinked(in: place.cluster) ? linkedSeconds + 1 : 0
            guard linkedSeconds > 2, let member = own.logs.members.member(in: place.cluster)?.node else { continue }
            let peers = own.server?.clusters[place.cluster]?.peers ?? [:]
            let hosts = others.table.act { $0.hosts }.filter { id, host in
                let listing = host.report.otherListings[place.cluster] ?? host.report.listing
                return host.isKnown && peers[id]?.link == "Up" && listing?.capabilities[CapabilityName.contacts] == true
            }
            let now = thread.clock.now
            if !hosts.isEmpty, let request = sharers.act({ $0?.requestForTable(among: Array(peers.keys), at: now) }) {
                await member.pass(request, to: place.node)
            }
            let repairs = sharers.act { $0?.repairs(synced: Set(hosts.keys), among: Array(peers.keys), at: now) }
            if let repairs, !repairs.isEmpty { await pass(repairs, by: member, place) }
        }
    }

    private func pass(_ repairs: [Repair], by member: ClusterNode, _ place: Place) async {
        journal.act { $0.note(repairs, on: place.node, at: .now) }
        guard settings.mode == .on else { return }
        for packet in repairs.flatMap(\.packets) { await member.pass(packet, to: place.node) }
    }
}
