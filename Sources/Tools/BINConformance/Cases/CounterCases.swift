import BINMessages

// Counters have no sync. These test cases therefore watch the counters that the target itself broadcasts.

extension ConformanceCase {
    static var counterCases: [ConformanceCase] {
        [
            ConformanceCase(
                .counters, 1, ["DL-29", "DL-30"], sent: "a counter of 1000 for a profile that the target counts",
                expected: "the target continues to broadcast its own count"
            ) { conversation in
                let profiles = try ProfileMessages(conversation)
                let own = try await profiles.broadcasts()[0][0]
                try await conversation.deliver([try profiles.packet(own, counter: 1000)])
                let counters = try await profiles.counters(of: own)
                return .check(
                    !counters.isEmpty && counters.allSatisfy { $0 < 1000 },
                    "\(own.profile) with \(own.counter), then \(counters)")
            },
            ConformanceCase(
                .counters, 2, ["DL-28", "DL-29"],
                sent: "a counter for a new value of a profile that the target counts by value",
                expected: "the target broadcasts the value with 0"
            ) { conversation in
                let profiles = try ProfileMessages(conversation)
                guard var record = try await profiles.broadcasts().joined().first(where: { $0.value != nil }) else {
                    throw SkippedCase("the target counts no profile by value")
                }
                record.value = conversation.uniqueName()
                try await conversation.deliver([try profiles.packet(record, counter: 3)])
                let counters = try await profiles.counters(of: record)
                try await conversation.deliver([try profiles.packet(record, counter: 0)])
                return .check(Set(counters) == [0], "\(record.profile) has the value with \(counters)")
            },
            ConformanceCase(
                .counters, 3, ["DL-32"], sent: "a counter for an unknown profile",
                expected: "the next broadcasts of the target do not contain it"
            ) { conversation in
                let profiles = try ProfileMessages(conversation)
                let unknown = ReceivedProfile(profile: conversation.uniqueName(), value: nil, counter: 0)
                try await conversation.deliver([try profiles.packet(unknown, counter: 3)])
                let broadcasts = try await profiles.broadcasts()
                let count = broadcasts.count { $0.contains { $0.profile == unknown.profile } }
                return .check(count == 0, "in \(count) of \(broadcasts.count) broadcasts")
            },
            ConformanceCase(
                .counters, 4, ["RL-1", "RL-12"],
                sent: "a counter of 1000 for a pipe of the target, with another limit and algorithm",
                expected: "the target continues to broadcast its own count, limit and algorithm"
            ) { conversation in
                let pipes = try PipeMessages(conversation)
                let own = try await pipes.broadcasts()[0][0]
                var other = own
                other.limit = own.limit &+ 77
                other.algorithm = own.algorithm == 1 ? 2 : 1
                other.counter = 1000
                try await conversation.deliver([try pipes.packet([other])])
                let seen = try await pipes.broadcasts(isRequired: false).compactMap { $0.first { $0.name == own.name } }
                let isOwn = seen.allSatisfy {
                    $0.limit == own.limit && $0.algorithm == own.algorithm && $0.counter < 1000
                }
                return .check(
                    isOwn && !seen.isEmpty, "\(own.text), then \(seen.map(\.text).joined(separator: ", "))")
            },
            ConformanceCase(
                .counters, 5, ["RL-8", "RL-12"], sent: "a counter for an unknown pipe",
                expected:
                    "the target broadcasts the pipe with its limit and 0; from the releases of RL-8 on it does not broadcast it"
            ) { conversation in
                let pipes = try PipeMessages(conversation)
                try pipes.requireReplication()
                let pipe = ReceivedPipe(name: conversation.uniqueName())
                try await conversation.deliver([try pipes.packet([pipe])])
                let broadcasts = try await pipes.broadcasts(isRequired: pipes.areOnlyOwn)
                let seen = broadcasts.joined().first { $0.name == pipe.name }
                let isExpected =
                    pipes.areOnlyOwn
                    ? seen == nil : seen?.limit == pipe.limit && seen?.algorithm == pipe.algorithm && seen?.counter == 0
                return .check(isExpected, seen?.text ?? "in none of \(broadcasts.count) broadcasts")
            },
            ConformanceCase(
                .counters, 6, ["RL-14"], sent: "counters for two unknown pipes, truncated inside the second",
                expected: "the target does not broadcast the second pipe"
            ) { conversation in
                let pipes = try PipeMessages(conversation)
                guard !pipes.areOnlyOwn else {
                    throw SkippedCase("this release broadcasts only pipes that it used itself")
                }
                try pipes.requireReplication()
                let both = [
                    ReceivedPipe(name: conversation.uniqueName()), ReceivedPipe(name: conversation.uniqueName()),
                ]
                // Removes the last two bytes of the second counter. Only the trailer of 12 bytes follows this counter.
                let packet = try pipes.packet(both)
                try await conversation.deliver([(packet.dropLast(14) + packet.suffix(12)).withOwnLength()])
                let names = Set(try await pipes.broadcasts().joined().map(\.name))
                // OpenSIPS accepts the complete first pipe, but a stricter receiver may drop the whole packet. Both are
                // correct, so only the second pipe is checked.
                let count = both.count { names.contains($0.name) }
                return .check(!names.contains(both[1].name), "the target broadcasts \(count) of them")
            },
        ]
    }
}

extension Conversation {
    /// Returns the records of the next three broadcasts, or of fewer if the time limit ends first.
    /// - Parameter isRequired: whether to skip the case if the target sends no broadcast.
    fileprivate func broadcasts<Record>(
        of name: String, isRequired: Bool, _ read: (ReceivedPacket) -> [Record]?
    ) async throws -> [[Record]] {
        let count = first.log.count
        let end = ContinuousClock.now + target.patience
        var found: [[Record]] = []
        while found.count < 3, ContinuousClock.now < end {
            try await Task.sleep(for: .milliseconds(20))
            found = first.log.packets(after: count).compactMap(read).filter { !$0.isEmpty }
        }
        guard !found.isEmpty || !isRequired else { throw SkippedCase("the target broadcasts no \(name)") }
        return found
    }
}

/// The number of dialogs in a profile, or with one value of the profile, as the target broadcasts it.
private struct ReceivedProfile {
    var profile: String
    var value: String?
    var counter: Int32
}

private struct ProfileMessages {
    private let conversation: Conversation
    private let messages: ModuleMessages<DialogLayout>

    init(_ conversation: Conversation) throws {
        self.conversation = conversation
        messages = try ModuleMessages(conversation)
    }

    func broadcasts(isRequired: Bool = true) async throws -> [[ReceivedProfile]] {
        try await conversation.broadcasts(of: "profile counters", isRequired: isRequired) { packet in
            packet.message(ProfileCounters.self, in: messages.layout)?.profiles.map { record in
                ReceivedProfile(
                    profile: packet.text(record.profile),
                    value: record.hasValue == 0 ? nil : packet.text(record.value), counter: record.counter)
            }
        }
    }

    func counters(of record: ReceivedProfile) async throws -> [Int32] {
        try await broadcasts(isRequired: false).compactMap { records in
            records.first { $0.profile == record.profile && $0.value == record.value }?.counter
        }
    }

    func packet(_ record: ReceivedProfile, counter: Int32) throws -> [UInt8] {
        var message = ProfileCounters()
        var texts = TextArena()
        var profile = ProfileCounter()
        profile.profile = texts.add(record.profile)
        profile.hasValue = record.value == nil ? 0 : 1
        profile.value = texts.add(record.value ?? "")
        profile.counter = counter
        message.profiles = [profile]
        return try messages.packet(message, texts)
    }
}

/// A rate-limit pipe, as the target broadcasts it.
private struct ReceivedPipe {
    var name: String
    var flags: Int32 = 1
    var algorithm: Int32 = 1
    var limit: Int32 = 20
    var counter: Int32 = 3

    var text: String { "\(name) with \(counter), limit \(limit), algorithm \(algorithm)" }
}

private struct PipeMessages {
    private let conversation: Conversation
    private let messages: ModuleMessages<PipeLayout>
    /// Whether the target broadcasts only pipes that it uses itself (RL-8).
    let areOnlyOwn: Bool

    init(_ conversation: Conversation) throws {
        self.conversation = conversation
        messages = try ModuleMessages(conversation)
        areOnlyOwn = ReleaseSet(.series(3, 1, 4...), .series(3, 2, 1...), .from((3, 3), through: (4, 1)))
            .contains(conversation.target.release)
    }

    func requireReplication() throws {
        guard conversation.capabilities[CapabilityName.pipes] != nil else {
            throw SkippedCase("the target does not replicate pipes")
        }
    }

    func broadcasts(isRequired: Bool = true) async throws -> [[ReceivedPipe]] {
        try await conversation.broadcasts(of: "pipes", isRequired: isRequired) { packet in
            packet.message(PipeCounters.self, in: messages.layout)?.pipes.map { record in
                ReceivedPipe(
                    name: packet.text(record.name), flags: record.flags, algorithm: record.algorithm,
                    limit: record.limit, counter: record.counter)
            }
        }
    }

    func packet(_ records: [ReceivedPipe]) throws -> [UInt8] {
        var message = PipeCounters()
        var texts = TextArena()
        message.pipes = records.map { record in
            var pipe = PipeEntry()
            pipe.name = texts.add(record.name)
            (pipe.flags, pipe.algorithm) = (record.flags, record.algorithm)
            (pipe.limit, pipe.counter) = (record.limit, record.counter)
            return pipe
        }
        return try messages.packet(message, texts)
    }
}
