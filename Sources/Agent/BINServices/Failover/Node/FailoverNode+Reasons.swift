import BINFailover
import BINGossip
import BINMember
import BINMessages
import BINNode
import Logging

/// The reasons that a node has given in its log, and to the other nodes.
struct TagReasons: Sendable {
    /// The latest setback of each tag, and whether the tag has had no owner since.
    var setbacks: [WireName: (setback: LeaseSetback, lasts: Bool)] = [:]
    var losses: [WireName: TagRemarks.Remark] = [:]
    /// When each reason for a failed candidacy was last logged. A node without a majority fails several times a second.
    var logged: [String: Instant] = [:]
    var isDiskSlow = false
    var diskFailure: String?
}

// Each lost lease and failed candidacy has a reason (FO-11).

extension FailoverNode {
    func noteLoss(of tag: WireName, _ cause: FlagLossReason) async {
        var reason = keeper.tags.first { $0.name == tag }?.handoverReason ?? "it stops"
        switch cause {
        case .leaseExpired:
            reason = await explained(gossip.read { member, _ in member.setback(of: tag) }?.reason ?? "it expired")
        case .outranked(let node): reason = "node \(node) has taken it during a partition"
        case .clockCorrected: reason = "its clock was set back"
        case .handedBack, .handedOver, .leaving: break
        }
        reasons.losses[tag] = TagRemarks.Remark(.lost, tag, reason, time: clock.now.unixSeconds)
        if cause == .leaseExpired { metrics.noteSetback(of: tag, wasOwner: true) }
        configuration.logger.log(
            level: cause == .leaseExpired ? .warning : .notice, "this node has lost \(tag), because \(reason)")
    }

    /// Adds the state of the disk to a reason, if that may be its cause.
    private func explained(_ reason: String) async -> String {
        let disk = await gossip.disk
        if let failure = disk.failure { return "it asks for no votes while it \(failure)" }
        guard await gossip.isDiskSlow else { return reason }
        return "\(reason) (a write of its own memory file takes \(disk.writeTime.wholeNanoseconds / 1_000_000) ms)"
    }

    func announceReasons() async {
        let flags = await gossip.read { member, _ in
            member.configuration.flags.filter { !$0.isOfPrograms && $0.preferred.contains(member.configuration.node) }
                .map {
                    (name: $0.name, hasOwner: member.owner(of: $0.name) != nil, setback: member.setback(of: $0.name))
                }
        }
        var remarks = trunkFaults.map { TagRemarks.Remark(.trunks, $0.key, $0.value) }
        for (tag, hasOwner, setback) in flags {
            if let setback, setback.number != reasons.setbacks[tag]?.setback.number { await note(setback, of: tag) }
            if hasOwner {
                reasons.setbacks[tag]?.lasts = false
            } else if let obstacle = keeper.obstacle(to: tag) {
                remarks.append(TagRemarks.Remark(.cannot, tag, obstacle))
            } else if await !gossip.votes {
                remarks.append(TagRemarks.Remark(.cannot, tag, "it has no memory, and waits for most other voters"))
            } else if let (setback, lasts) = reasons.setbacks[tag], lasts {
                remarks.append(TagRemarks.Remark(.cannot, tag, await explained(setback.reason)))
            }
        }
        remarks.sort { "\($0.kind) \($0.tag)" < "\($1.kind) \($1.tag)" }
        remarks += reasons.losses.values.sorted { ($0.time, "\($0.tag)") > ($1.time, "\($1.tag)") }
        if case let value = TagRemarks(remarks).value,
            await gossip.value(TagRemarks.key, of: configuration.server) != value
        {
            try? await gossip.set(TagRemarks.key, to: value)
        }
        if case let isSlow = await gossip.isDiskSlow, exchange(&reasons.isDiskSlow, with: isSlow) != isSlow, isSlow {
            let time = await gossip.disk.writeTime.wholeNanoseconds / 1_000_000
            configuration.logger.warning("a write of the memory file takes \(time) ms, which delays each takeover")
        }
    }

    private func note(_ setback: LeaseSetback, of tag: WireName) async {
        reasons.setbacks[tag] = (setback, true)
        guard !setback.wasOwner else { return }
        metrics.noteSetback(of: tag, wasOwner: false)
        let (now, sentence) = (clock.now, "this node did not get \(tag), because \(setback.reason)")
        reasons.logged = reasons.logged.filter { now < $0.value.advanced(by: .seconds(60)) }
        guard reasons.logged[sentence] == nil else { return }
        reasons.logged[sentence] = now
        let reason = await explained(setback.reason)
        configuration.logger.notice("this node did not get \(tag), because \(reason)")
    }
}
