import BINMessages
import BINWire

// The sharing tags that two servers have, because the packet about a takeover was lost (HE-27).

extension Healer {
    /// One sharing tag that is active on the own server.
    struct HeldTag: Sendable {
        /// The latest time on the common clock at which the server can have taken it.
        var time: Int64
        /// Whether the agent has seen the server take it at that time.
        let wasTaken: Bool
        /// The uptime since which a later owner has been known, although its packet should have arrived.
        var contestedSince: Int64?
    }

    /// The tags that the server was seen to take, each with the time.
    var takenTags: [String: Int64] {
        let taken = heldTags.filter { $1.wasTaken && $0.utf8.count <= 100 }.sorted { $0.key < $1.key }
        return Dictionary(uniqueKeysWithValues: taken.prefix(LedgerPage.tagLimit).map { ($0, $1.time) })
    }

    /// - Parameter isFirst: whether the server has not listed its tags before.
    mutating func hold(_ tags: Set<String>, isFirst: Bool) {
        heldTags = Dictionary(
            uniqueKeysWithValues: tags.map { ($0, heldTags[$0] ?? HeldTag(time: clock, wasTaken: !isFirst)) })
    }

    /// Returns whether a packet announces a tag. The server may have been told to take it once more, so no earlier takeover counts.
    mutating func noteAnnouncedTag(in packet: [UInt8]) -> Bool {
        guard let tag = packets.tag(announcedBy: packet) else { return false }
        if heldTags[tag] != nil { heldTags[tag] = HeldTag(time: clock, wasTaken: false) }
        return true
    }

    /// Returns the packets that take tags from the server which another one has taken later.
    mutating func releaseTags() -> [Repair] {
        heldTags.sorted { $0.key < $1.key }.compactMap { tag, held in
            let owners = peers.filter { _, peer in
                guard isCurrent(peer), let page = peer.page, let time = page.takenTags[tag] else { return false }
                return time > held.time + Self.recent && page.link.delivers && !page.link.holdsPackets
            }
            guard isListening, let owner = owners.keys.min() else {
                heldTags[tag]?.contestedSince = nil
                return nil
            }
            heldTags[tag]?.contestedSince = held.contestedSince ?? uptime
            // The lists of both servers are some seconds old.
            guard uptime - (held.contestedSince ?? uptime) > Self.recent else { return nil }
            heldTags[tag] = HeldTag(time: clock, wasTaken: false)
            var subject = Repair.Subject(.tag)
            subject.name = tag
            var repair = Repair(.release, subject, .conflict, origin: owner)
            repair.packets = packets.packet(releasing: tag).map { [$0] } ?? []
            return repair
        }
    }
}

extension RecordPackets {
    fileprivate func tag(announcedBy packet: [UInt8]) -> String? {
        guard let (kind, body, _) = message(in: packet), kind == .sharingTagActive else { return nil }
        return decode(SharingTagActive.self, packet, body, sync).map { String(wire: Array(packet[$0.tag.range])) }
    }

    fileprivate func packet(releasing tag: String) -> [UInt8]? {
        var message = SharingTagActive()
        message.tag = Text(0..<tag.utf8.count)
        return encode(message, sync, Array(tag.utf8))
    }
}
