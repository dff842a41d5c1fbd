import BINMessages
import BINWire

extension FuzzProperty {
    /// If a value from a packet can be encoded again, the new packet decodes to the same value. A consumer that does
    /// not know the release must not crash.
    static let replication = FuzzProperty(
        "replication", largestInput: 4096, inputs: PacketInputs(fixed: nil)
    ) { input throws(Violation) in
        var reader = InputReader(input)
        let choice = reader.byte()
        let releases = PacketInputs.releases[PacketInputs.framing(choice)] ?? []
        let release = releases[Int(choice >> 3) % releases.count]
        var known = ReplicationConsumer(release: release)
        var unknown = ReplicationConsumer()
        var (keeping, borrowing) = (known, known)
        try forEachPacket(input) { packet, header throws(Violation) in
            try compareForms(packet, &keeping, &borrowing)
            _ = try? unknown.events(of: packet, header)
            // Errors and events of an envelope concern the packets in it.
            let length = Envelope.statedContent(packet, header)?.bytes ?? header.length
            let events: [ReplicationEvent]
            do throws(DecodingFailure) {
                events = try known.events(of: packet, header)
            } catch {
                try require(error.offset <= length, "refused at \(error.offset) of \(length)")
                return
            }
            // A sync packet yields one event per chunk and at most two others. That is always less than its length in
            // bytes.
            try require(events.count <= length, "\(events.count) events of \(length) bytes")
            for event in events {
                guard let written = Consumed.written(event, release) else { continue }
                var again = ReplicationConsumer(release: release)
                let changes: [ReplicationChange]
                do {
                    let header = try PacketHeader(datagram: written.span.bytes, framing: header.framing)
                    changes = try again.events(of: written.span.bytes, header).map(\.change)
                } catch {
                    throw Violation("what was written of \(event) is refused: \(error)")
                }
                let expected = Consumed.sendable(event.change, towards: release, changes.first)
                try require(changes == [expected], "\(event.change) became \(changes)")
            }
        }
    }
}

/// Requires that a consumer lends what it returns as values.
private func compareForms(
    _ packet: RawSpan, _ keeping: inout ReplicationConsumer, _ borrowing: inout ReplicationConsumer
) throws(Violation) {
    var lent: [EventOutline] = []
    let isLent = (try? borrowing.forEach(in: packet) { lent.append(EventOutline($0)) }) != nil
    try require(isLent || lent.isEmpty, "a refused packet has events")
    guard let events = try? keeping.events(of: packet.array) else {
        // Only values refuse texts that are not UTF-8. That breaks a sync, which both consumers must then know.
        borrowing = keeping
        return
    }
    try require(isLent && lent == events.flatMap(EventOutline.all), "\(events) were lent as \(lent)")
}

private enum Consumed {
    /// Returns the change that a receiver reads. Senders leave out some pipes (RL-7), some flags of contacts, and the
    /// suffix `/b` of names.
    static func sendable(
        _ change: ReplicationChange, towards release: Release, _ read: ReplicationChange?
    ) -> ReplicationChange {
        switch (change, read) {
        case (.profileCounts(let received), _):
            var counts = Array(received)
            for index in counts.indices { counts[index].profile = counts[index].profile.withoutReplicationSuffix }
            return .profileCounts(ReceivedCounts(counts))
        case (.pipeCounts(let received), _):
            var pipes = Array(received)
            guard release >= Release(3, 3, 0) else {
                return .pipeCounts(ReceivedCounts(pipes.filter { !$0.flags.contains(.cachedb) }))
            }
            for index in pipes.indices { pipes[index].name = pipes[index].name.withoutReplicationSuffix }
            return .pipeCounts(ReceivedCounts(pipes.filter { $0.flags.contains(.bin) }))
        case (.contactInserted(var contact), .contactInserted(let read)):
            if read.flags.isSubset(of: contact.flags) { contact.flags = read.flags }
            return .contactInserted(contact)
        case (.contactUpdated(var contact), .contactUpdated(let read)):
            if read.flags.isSubset(of: contact.flags) { contact.flags = read.flags }
            return .contactUpdated(contact)
        default: return change
        }
    }

    /// Returns the packet for an event; nil if the event cannot be encoded as exactly one packet.
    static func written(_ event: ReplicationEvent, _ release: Release) -> [UInt8]? {
        let routing = Routing(cluster: 1, source: max(1, event.origin.node ?? 1), destination: 2)
        do {
            var producer = try ReplicationProducer(for: release, routing: routing)
            producer.pipeChunkSize = Framing.maximumLength
            producer.profileChunkSize = Framing.maximumLength
            let packets: [[UInt8]]
            switch event.change {
            case .aorInserted(let record): packets = [try producer.insert(record)]
            case .aorDeleted(let aor): packets = [try producer.delete(aor)]
            case .contactInserted(let contact): packets = [try producer.insert(contact)]
            case .contactUpdated(let contact): packets = [try producer.update(contact)]
            case .contactDeleted(let key): packets = [try producer.delete(key)]
            case .profileCounts(let counts): packets = try producer.profileCounts(counts)
            case .pipeCounts(let pipes): packets = try producer.pipeCounts(pipes)
            case .bridgeAggregate, .contactSyncBegan, .aorSynced, .contactSynced, .contactSyncEnded, .other: return nil
            }
            return packets.count == 1 ? packets[0] : nil
        } catch {
            return nil
        }
    }
}
