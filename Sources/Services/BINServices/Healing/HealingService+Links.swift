import BINAnalysis
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINProvisioning
import BINQuestions
import BINSources
import ManagementProtocol

extension HealingService {
    /// Frees the links that the doctor has found stuck at the own server, each at most once a minute (HE-29).
    func freeLinks(_ place: Place, _ packets: RecordPackets, _ own: OwnHost) async throws {
        var tried: [Int32: ContinuousClock.Instant] = [:]
        while true {
            try await Task.sleep(for: .seconds(1))
            tried = tried.filter { .now - $0.value < .seconds(60) }
            let peers = own.server?.clusters[place.cluster]?.peers ?? [:]
            let probed = peers.filter { $1.link == "Probe" && $0 != place.row && tried[$0] == nil }.keys
            guard !probed.isEmpty, let member = own.logs.members.member(in: place.cluster)?.node,
                let doctor = own.doctors.first(where: { $0.id == place.cluster })
            else { continue }
            // The other rules tell a link that really fails from one that is stuck.
            for finding in doctor.cluster.findings() where finding.rule == "stuck-link" {
                guard let link = finding.place.link, link.from == place.node, probed.contains(link.to) else { continue }
                tried[link.to] = .now
                let repair = packets.repair(freeingLinkTo: link.to, among: Array(peers.keys))
                journal.act { $0.note([repair], on: place.node, at: .now) }
                for packet in repair.packets where settings.mode == .on { await member.pass(packet, to: place.node) }
            }
        }
    }
}
