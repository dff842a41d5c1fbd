import BINMessages
import BINWire

/// The sharing tags that two servers have, because the packet about a takeover was lost (HE-27).
struct TagContests: Sendable {
    /// For each tag, the time since which a rightful owner has been known, although its packet should have arrived.
    private var contestedSince: [String: Uptime] = [:]

    /// Returns the packets that take tags from the own server.
    mutating func repairs(_ evidence: Evidence) -> [Repair] {
        let former = exchange(&contestedSince, with: [:])
        let uptime = evidence.clock.uptime
        return evidence.tags.active.sorted { $0.key < $1.key }.compactMap { tag, held in
            guard let owner = evidence.firstPage(where: { Self.yields(tag, held, to: $1, evidence) }) else {
                return nil
            }
            contestedSince[tag] = former[tag] ?? uptime
            // The lists of both servers are some seconds old.
            guard uptime - (former[tag] ?? uptime) > Periods.transit else { return nil }
            contestedSince[tag] = uptime + Periods.retention
            var subject = Repair.Subject(.tag)
            subject.name = tag
            var repair = Repair(.release, subject, .conflict, origin: owner)
            repair.justification = .held(by: owner)
            repair.write = evidence.packets.write(.tagRelease, [evidence.packets.packet(releasing: tag)])
            return repair
        }
    }

    /// No server tells which address belongs to a tag. So a tag goes only to a host that has all addresses of its server.
    private static func yields(_ tag: String, _ held: SharingTags.Held, to rival: LedgerPage, _ evidence: Evidence)
        -> Bool
    {
        guard rival.owns(tag), rival.link.delivers, !rival.link.holdsPackets else { return false }
        let isLater =
            rival.takenTags[tag].map { $0 > evidence.clock.time(of: held.orderedAt) + Periods.transit } == true
        let lacksAddress = evidence.traits.hasAddresses == false
        let testimony = rival.testimony
        let isOnlyTag = evidence.tags.listed.count == 1 && testimony.tenures.count == 1
        return testimony.hasAddresses == true && (isLater || lacksAddress && isOnlyTag)
    }
}

extension RecordPackets {
    func tag(announcedBy packet: [UInt8]) -> String? {
        guard let (kind, body, _) = message(in: packet), kind == .sharingTagActive else { return nil }
        return decode(SharingTagActive.self, packet, body, sync).map { String(wire: Array(packet[$0.tag.range])) }
    }

    fileprivate func packet(releasing tag: String) -> [UInt8]? {
        var message = SharingTagActive()
        message.tag = Text(0..<tag.utf8.count)
        return encode(message, sync, Array(tag.utf8))
    }
}
