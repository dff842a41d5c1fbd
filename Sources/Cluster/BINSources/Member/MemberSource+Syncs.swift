import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINTransport
import BINWire
import Scheduling
import ServerFacts

extension MemberSource {
    /// The time after which a question gives up a sync that still goes on.
    package static let syncLimit = Duration.seconds(60)
    /// A longer wait before a request would leave too little of the caller's time for the sync.
    private static let longestWait = Duration.seconds(10)

    private struct BrokenSync: Error, CustomStringConvertible {
        let description: String
    }

    /// About how long the server needs for a sync of its contacts.
    private var effort: Duration { feed.state.act { $0.size }.effort }

    /// Why no sync of contacts is requested, as a phrase after "because"; nil if it is safe.
    package var syncObstacle: String? { feed.state.act { $0.size.obstacle } }

    package func expect(_ size: SyncSize) { feed.state.act { $0.size = size } }

    package func sync(_ kind: Kind, from donor: SourceNode, _ receive: @escaping SyncReceiver) async throws {
        try await sync(capability: kind.capability, from: donor, receive)
    }

    /// Passes a sync that does not become the copy, so that later syncs of this donor are no gap.
    package func peek(at kind: Kind, of node: Int32, _ receive: @escaping SyncReceiver) async throws {
        try await sync(capability: kind.capability, from: SourceNode(node), isForCopy: false, receive)
    }

    /// Returns the packets of one sync per capability. Throws an error unless all are complete in time.
    package func packets(of capabilities: [String], on node: Int32) async throws -> [[UInt8]] {
        let received = SharedValue<[[UInt8]]>([])
        for capability in capabilities {
            try await within(Self.syncLimit, orThrow: BrokenSync(description: "it did not send all of them in time")) {
                try await self.sync(capability: capability, from: SourceNode(node)) { bytes, _ in
                    let packet = bytes.array
                    received.act { $0.append(packet) }
                }
            }
        }
        return received.act { $0 }
    }

    /// - Parameter isInsistent: whether to ask a donor that is not synced.
    package func sync(
        capability: String, from donor: SourceNode, isForCopy: Bool = true, isInsistent: Bool = false,
        _ receive: @escaping SyncReceiver
    ) async throws {
        guard let queue = syncQueues[capability] else { return }
        let kind = Kind(capability: capability)
        if kind == .contact, let syncObstacle { throw BrokenSync(description: syncObstacle) }
        if let rest = feed.state.act({ $0.rests[donor.id]?.rest(at: .now) }) {
            try await Task.wait(for: min(rest, Self.longestWait))
            guard rest <= Self.longestWait else { throw BrokenSync(description: "its latest sync has broken off") }
        }
        let backlog = SyncBacklog { [progress = ReadProgress.current] bytes, header in
            progress?.add(bytes: bytes.byteCount)
            receive(bytes, header)
        }
        async let isApplied = backlog.run()
        // A guest announces each of its own reads, so two guests would make each other read for ever.
        if let kind, isForCopy { feed.state.act { $0.donors[kind] = donor.isGuest ? nil : donor.id } }
        let failure = try await queue.read(from: donor.id, into: backlog) {
            guard kind != nil || capability == SharedData.cache, let id = donor.id else {
                return await fetch(capability, from: donor.id, into: $0)
            }
            guard await mayRequest(capability, from: id) else { return "it is still busy with earlier requests" }
            feed.state.act { $0.largeReads[id, default: 0] += 1 }
            await node.setBuffers(of: id, areLarge: true)
            let failure = await fetch(capability, from: id, isInsistent: isInsistent, into: $0)
            feed.state.act { $0.largeReads[id, default: 0] -= 1 }
            await node.setBuffers(of: id, areLarge: feed.state.act { $0.largeReads[id] != 0 })
            return failure
        }
        if failure == nil, await isApplied { return }
        try Task.checkCancellation()
        throw BrokenSync(description: failure ?? "it sends them faster than they can be stored")
    }

    /// Waits for a donor that has too many open requests. Returns false if they stay open.
    private func mayRequest(_ capability: String, from donor: Int32) async -> Bool {
        let end = TimePoint.now + Self.longestWait
        while !feed.state.act({ $0.requests.allows(WireName(capability), from: donor, at: .now) }) {
            guard .now < end, (try? await Task.wait(for: .milliseconds(500))) != nil else { return false }
        }
        return true
    }

    /// Returns why a sync has failed; nil if all its packets have arrived.
    private func fetch(
        _ capability: String, from donor: Int32?, isInsistent: Bool = false, into backlogs: [SyncBacklog]
    ) async -> String? {
        let (name, (steps, continuation)) = (WireName(capability), AsyncStream.makeStream(of: SyncStep.self))
        var isLarge: Bool { backlogs.contains(where: \.isLarge) }
        feed.state.act { $0.reads[capability] = MemberFeed.Read(backlogs: backlogs, steps: continuation) }
        defer { feed.state.act { $0.reads[capability] = nil } }
        await node.setSyncTimeout(configuration.member.timing.syncTimeout + effort * 3)
        var failure = "it does not send them"
        if await node.requestSync(name, from: donor, isInsistent: isInsistent) {
            waiting: for await step in steps {
                switch step {
                case .finished(_?, _):
                    for backlog in backlogs { backlog.finish() }
                    if isLarge { feed.state.act { $0.rests[donor] = nil } }
                    return nil
                case .failed:
                    failure = "it did not send all of them"
                    break waiting
                case .waiting where !options.isBrief: break waiting
                default: continue
                }
            }
        }
        if isLarge { feed.state.act { $0.rests[donor, default: SyncRests()].noteFailure(at: .now) } }
        // An unsynced member would repeat the request by itself. For a served copy, its offer sets this state.
        if Kind(capability: capability).flatMap({ options.served?.offers($0) }) != true {
            await node.setSynced(name, true)
        }
        return failure
    }

    /// Passes a copy of all contacts or dialogs. Nodes give no counters on request.
    package func read(_ question: RecordQuestion, on donor: SourceNode, _ body: (Snapshot) -> Bool) async throws {
        let kind = question.kind
        guard kind.subject != nil, let id = donor.id else { return }
        if options.isBrief { try await node.reach(id, within: options.timeout) }
        do {
            _ = body(.copy(NodeCopy(try await awaitCopy(kind, of: id))))
        } catch let error as SessionError where options.isBrief {
            // Without a direct link, the node may be dead although other nodes report it as Up (CL-88).
            let isLinked = await node.snapshot.nodes.contains { $0.node == id && $0.link == .up }
            throw isLinked ? error : .notReached(.notReached(id))
        }
    }

    private func awaitCopy(_ kind: Kind, of id: Int32) async throws -> Replica {
        try await race([
            {
                while true {
                    do { return try await self.copy(kind, of: id) } catch is BrokenSync where self.options.isBrief {
                        try await Task.wait(for: .milliseconds(500))
                    }
                }
            },
            { [options] in
                try await Task.wait(for: options.isBrief ? options.timeout : Self.syncLimit)
                throw SessionError.noData(from: id, capability: kind.capability, reason: "its data are not complete")
            },
            { throw try await self.lack(of: kind.capability, on: id) },
        ])
    }

    private func copy(_ kind: Kind, of id: Int32) async throws -> Replica {
        let stated = configuration.member.nodes.first { $0.node == id }?.release ?? options.release
        let copy = SharedValue(ExactCopy(release: stated))
        try await sync(kind, from: SourceNode(id)) { bytes, header in copy.act { $0.apply(bytes, header, from: id) } }
        let result = copy.act { $0 }
        if let loss = result.loss {
            throw SessionError.noData(from: id, capability: kind.capability, reason: "\(loss)")
        }
        return result.replica
    }

    /// Waits until it is certain that a node does not share a capability, and returns the error that says so.
    private func lack(of capability: String, on id: Int32) async throws -> SessionError {
        let start = TimePoint.now
        while true {
            try await Task.wait(for: .milliseconds(200))
            let names = await node.snapshot.nodes.first { $0.node == id }?.capabilities.map { "\($0.name)" } ?? []
            // Nodes list all their capabilities when a link comes up (CL-30), and send nothing if they have none.
            guard !names.contains(capability), .now - start > .seconds(names.isEmpty ? 5 : 1) else { continue }
            return .noData(
                from: id, capability: capability,
                reason: names.isEmpty ? "it shares no data" : "it shares only \(names.joined(separator: ", "))")
        }
    }
}
