/// Writes the pages that the other agents ask for (HE-9).
struct PageWriter: Sendable {
    /// A random number that tells this process from earlier ones.
    let run: Int32
    var announcement = Announcement()
    var counts = CountLog()
    /// The time of the latest repair that did more than pass on a fresh change.
    var correctedAt: ClusterTime = 0

    func page(for request: LedgerRequest, answers: [Int32: Bool], _ ledger: Ledger, _ evidence: Evidence) -> LedgerPage
    {
        var page = head(for: request.reader, evidence)
        page.answers = answers
        // A number has up to eleven characters.
        let room = LedgerEntry.packetLimit - 12 * answers.count
        let isContinued = request.run == run
        if let packet = announcement.packet(after: isContinued ? request.announcement : nil) {
            page.announcements = [packet]
        }
        page.next = ledger.read(from: isContinued ? request.next : 0, without: isContinued ? request.heard : []) {
            guard page.entries.isEmpty || page.entries.count + $0.version.packet.count < room
            else { return false }
            $0.append(to: &page.entries, forOwnUse: false)
            return true
        }
        page.hasMore = page.next < ledger.end
        // The results of a snapshot count only together with the entries that it has abandoned.
        for kind in evidence.settings.kinds where page.hasMore { page.testimony.checks[kind]?.time = 0 }
        let isUnheard = evidence.peers[request.reader] != nil && (page.link.path != .direct || page.link.holdsPackets)
        (page.counts, page.nextCount) = counts.read(
            from: isUnheard && isContinued && !evidence.clock.isPaused ? request.nextCount : counts.end,
            room: room - page.entries.count, at: evidence.clock.uptime.milliseconds)
        return page
    }

    private func head(for reader: Int32, _ evidence: Evidence) -> LedgerPage {
        let clock = evidence.clock
        let testimony = testimony(for: reader, evidence)
        var page = LedgerPage(release: evidence.packets.release)
        page.run = run
        page.now = clock.now
        page.announcement = announcement.number
        page.link = evidence.peers[reader]?.link ?? ServerLink(.none)
        page.testimony = testimony
        page.gaps = evidence.own.gapCount
        page.isListening = evidence.own.isListening
        page.listenedFor = evidence.own.listeningSince.map { clock.uptime - $0 } ?? 0
        guard !clock.isPaused, testimony.hasAddresses == true else { return page }
        for (tag, held) in evidence.tags.active where held.wasTaken && testimony.tenures[tag] != nil {
            page.takenTags[tag] = clock.time(of: held.orderedAt)
        }
        return page
    }

    private func testimony(for reader: Int32, _ evidence: Evidence) -> Testimony {
        var testimony = Testimony()
        testimony.writes = evidence.settings.writes
        testimony.obeys = true
        testimony.answers = true
        testimony.disabled = evidence.disabledLinks.periods[reader] ?? []
        testimony.correctedAt = correctedAt
        testimony.unlogged = evidence.settings.unlogged
        testimony.gaps = evidence.gaps
        testimony.hasAddresses = evidence.traits.hasAddresses
        testimony.serverAge = evidence.own.serverAge(evidence.clock) ?? 0
        testimony.outage = evidence.peers[reader]?.latestOutage.map(evidence.clock.times)
        for tag in evidence.tags.listed { testimony.tenures[tag] = evidence.tags.tenure(of: tag, evidence.clock) }
        for kind in evidence.settings.kinds {
            testimony.checks[kind] = evidence.check(of: kind)
            // A snapshot says nothing about entries that this agent has not read.
            if evidence.page(of: reader) == nil { testimony.checks[kind]?.time = 0 }
        }
        return testimony
    }
}
