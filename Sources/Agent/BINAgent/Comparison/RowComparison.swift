import AgentProtocol
import BINHealing
import BINManagement
import BINMember
import ManagementProtocol
import Scheduling
import ServerFacts

/// Compares one kind of data of the local server with that of each peer, through their agents (AG-21).
///
/// In each round, all agents ask their servers for a snapshot at about the same time. They exchange hashes, and names only of rows that differ.
final class RowComparison: Sendable {
    /// Returns the answer of the agent of a node.
    typealias Asking = @Sendable (RowRequest, Int32) async -> RowAnswer

    private struct Reading {
        var rows: RowSnapshot
        let names: [Int64: String]
        let start: Duration
        let cost: Duration
        let serial = Int32.random(in: 0 ... .max)
    }

    private struct State {
        var schedule: RowSchedule
        var journal = RowJournal()
        var reading: Reading?
        /// The reading before that one, for a peer that is still comparing.
        var former: Reading?
        /// The time of the request for the snapshot that is being taken.
        var runningSince: Duration?
        /// The peers whose agents can compare.
        var judges: [Int32: RowJudge] = [:]
        /// The other peers, with the reason and the time of the next probe.
        var obstacles: [Int32: (reason: String, retry: Duration)] = [:]
        /// Why the own rows cannot be read at present, and why the latest attempt has failed.
        var obstacle: String? = "its agent has just started"
        var failure: String?
        /// The rows that peers have asked about. The next snapshot keeps their names.
        var wanted: Set<Int64> = []
        /// The latest time at which changes may have been lost.
        var disturbedAt = Duration.seconds(-3600)
    }

    let capability: String
    /// Rings when a snapshot may be due.
    let alarm = Alarm()
    private let ask: Asking
    private let state: SharedValue<State>
    private let start = TimePoint.now

    /// The time that a packet may need from one server to the memory of another.
    private static let delay = Duration.seconds(2)
    /// The time after a change of a link in which both agents notice it, and after which no lost change counts as recent.
    private static let settling = Duration.seconds(5)
    /// The longest wait for the snapshot of a peer.
    private static let patience = Duration.seconds(600)

    init(of capability: String, ask: @escaping Asking) {
        self.capability = capability
        self.ask = ask
        state = SharedValue(State(schedule: RowSchedule(isSynced: capability == SharedData.cache)))
    }

    private var now: Duration { .now - start }

    var verdict: RowVerdict {
        let isCall = capability == SharedData.b2bua
        return state.act { state in
            var verdict = RowVerdict()
            verdict.obstacle = state.obstacle ?? state.failure
            verdict.peers = state.obstacles.mapValues { .open($0.reason) }
            for (node, judge) in state.judges {
                verdict.peers[node] = judge.outcome { value in
                    guard isCall else { return "value #" + String(UInt16(truncatingIfNeeded: value), radix: 16) }
                    return value == 0 ? "without its session" : "in its session"
                }
            }
            return verdict
        }
    }

    /// Notes a change that has begun at the own server.
    func note(_ packet: [UInt8]) {
        state.act { state in
            state.journal.note(packet, of: capability, at: now, after: state.reading.map { ($0.rows, $0.start) })
        }
    }

    /// Notes that changes between the own server and some peers may be lost.
    /// - Parameter peers: nil for all.
    func noteDisturbance(of peers: [Int32]?, _ reason: String) {
        state.act { state in
            state.disturbedAt = now
            let affected = state.judges.keys.filter { peers?.contains($0) != false }
            guard !affected.isEmpty else { return }
            for node in affected { state.judges[node]?.noteDoubt(reason) }
            state.schedule.ask(.link, since: now, delay: Self.settling)
        }
    }

    // MARK: Answering

    func answer(_ request: RowRequest) -> RowAnswer {
        let now = now
        let (obstacle, readings) = state.act { state in
            (state.obstacle ?? (now < state.schedule.pausedUntil ? state.failure : nil), [state.reading, state.former])
        }
        if let obstacle { return .obstacle(obstacle) }
        switch request {
        case .probe: return .pending
        case .sums(let bits, let age):
            // Without this margin, two agents would ask each other for newer snapshots for ever.
            let since = now - .milliseconds(age) - .milliseconds(500)
            if let reading = readings[0], reading.start >= since {
                return .sums(
                    reading.rows.sums(bits: bits), serial: reading.serial, age: Self.milliseconds(now - reading.start),
                    cost: Self.milliseconds(reading.cost))
            }
            state.act { state in
                if state.runningSince.map({ $0 >= since }) != true { state.schedule.ask(.difference, since: since) }
            }
            alarm.ring()
            return .pending
        case .page(let serial, let groups, let bits, let from):
            guard let reading = readings.compactMap(\.self).first(where: { $0.serial == serial }) else {
                return .obstacle("its agent has read them again meanwhile")
            }
            return .page(reading.rows.page(of: groups, bits: bits, in: from ... .max))
        case .history(let ids, let age): return .history(history(of: ids, since: now - .milliseconds(age)))
        }
    }

    private func history(of ids: [Int64], since time: Duration) -> [RowHistory] {
        state.act { state in
            if state.wanted.count < 2 * RowJudge.limit { state.wanted.formUnion(ids) }
            return ids.map { id in
                var history = state.journal.history(of: id, since: time, at: now)
                history.name = state.reading?.names[id]
                return history
            }
        }
    }

    private static func milliseconds(_ time: Duration) -> Int32 { Int32(clamping: Int64(time / .milliseconds(1))) }

    // MARK: Asking

    /// Forgets all results, because the own rows cannot be read.
    func suspend(because obstacle: String) {
        state.act { state in
            state.obstacle = obstacle
            state.judges = [:]
            state.obstacles = [:]
            state.reading = nil
            state.former = nil
        }
    }

    /// Compares the rows if that is due.
    /// - Parameter isDisputed: whether the lists of the servers have stayed different.
    func step(with peers: Set<Int32>, from reader: RowReader, isDisputed: Bool) async {
        await probe(peers)
        let due: (reason: SyncReason, since: Duration)? = state.act { state in
            guard !state.judges.isEmpty else { return nil }
            let judges = state.judges.values
            return state.schedule.begin(
                at: now, confirmation: judges.compactMap(\.nextConfirmation).min(),
                differs: judges.contains { $0.differs || $0.isOpen }, isDisputed: isDisputed)
        }
        guard let (reason, since) = due else { return }
        let nodes = state.act { Array($0.judges.keys) }
        // The first request starts the snapshots of the peers, so that they are as close to the own one as possible.
        async let _ = try? nodes.concurrentMap {
            await self.ask(.sums(bits: 0, age: Self.milliseconds(self.now - since)), $0)
        }
        guard let reading = await read(from: reader, for: reason) else { return }
        _ = try? await nodes.concurrentMap { node in
            do throws(ServerFailure) {
                try await self.compare(reading, with: node, since: since, among: nodes, cleaning: reader.cleaning)
            } catch {
                self.state.act { state in
                    state.judges[node] = nil
                    state.obstacles[node] = ("on node \(node), \(error)", self.now + .seconds(5))
                }
            }
        }
        state.act { state in
            guard state.judges.count == nodes.count, state.judges.values.allSatisfy(\.isEqual) else { return }
            // A peer may still ask about the latest changes.
            state.journal.forget(before: reading.start - .seconds(30))
        }
    }

    /// Finds the peers whose agents can compare. The own server is not read for the others.
    private func probe(_ peers: Set<Int32>) async {
        let unknown = state.act { state in
            state.obstacle = nil
            state.judges = state.judges.filter { peers.contains($0.key) }
            state.obstacles = state.obstacles.filter { peers.contains($0.key) }
            if now - (state.reading?.start ?? now) > .seconds(60) { state.former = nil }
            return peers.filter { state.judges[$0] == nil && state.obstacles[$0]?.retry ?? .zero <= now }
        }
        _ = try? await Array(unknown).concurrentMap { node in
            let answer = await self.ask(.probe, node)
            self.state.act { state in
                let now = self.now
                if case .obstacle(let reason) = answer {
                    let pause = Duration.seconds(now < .seconds(30) ? 1 : 5)
                    state.obstacles[node] = ("on node \(node), \(reason)", now + pause)
                } else {
                    state.obstacles[node] = nil
                    state.judges[node] = RowJudge()
                    state.schedule.ask(.start, since: now, delay: Self.settling)
                }
            }
        }
    }

    private func read(from reader: RowReader, for reason: SyncReason) async -> Reading? {
        var begin = now
        let wanted = state.act { [begin] state in
            state.runningSince = begin
            state.schedule.noteStart(at: begin)
            return state.judges.values.reduce(exchange(&state.wanted, with: [])) { $0.union($1.wanted) }
        }
        var reading: Reading?
        var failure: String?
        do {
            let (collector, readAt) = try await reader.rows(naming: wanted, for: reason)
            begin = readAt - start
            let cost = now - begin
            reading = Reading(rows: collector.snapshot, names: collector.names, start: begin, cost: cost)
        } catch {
            failure = "\(error)"
        }
        return state.act { [reading, failure, begin] state in
            var reading = reading
            if let rows = reading?.rows { reading?.rows.overwritten = state.journal.overwritten(in: rows) }
            state.former = exchange(&state.reading, with: reading)
            state.runningSince = nil
            // The sync may have waited for its turn, so it also satisfies the requests of that time.
            state.schedule.noteStart(at: begin)
            state.failure = failure
            state.schedule.noteEnd(at: now, cost: now - begin, hasFailed: failure != nil)
            if failure != nil { state.judges = state.judges.mapValues { _ in RowJudge() } }
            return reading
        }
    }

    private func compare(_ own: Reading, with node: Int32, since: Duration, among nodes: [Int32], cleaning: Duration)
        async throws(ServerFailure)
    {
        let malformed = ServerFailure("\(AgentFault.malformed)")
        guard case .sums(let sums, let serial, let age, let cost) = try await sums(of: node, for: own, since: since)
        else { throw malformed }
        let earliest = min(own.start, now - .milliseconds(age))
        let ages = (Self.milliseconds(now - own.start) / 1000, age / 1000)
        let blur = Self.milliseconds(own.cost) / 1000 + cost / 1000
        guard var walk = try? RowWalk(own.rows, sums: sums, serial: serial, ages: ages, blur: blur) else {
            throw malformed
        }
        while let request = walk.request {
            guard case .page(let page) = try await answer(of: node, to: request), (try? walk.take(page)) != nil else {
                throw malformed
            }
        }
        let ids = walk.differences.map(\.id)
        var histories = history(of: ids, since: earliest - Self.delay)
        for peer in nodes {
            for first in stride(from: 0, to: ids.count, by: RowRequest.limits.ids) {
                let asked = Array(ids[first...].prefix(RowRequest.limits.ids))
                let request = RowRequest.history(asked, age: Self.milliseconds(now - earliest + Self.delay))
                // Without the changes of a peer, a difference still has to show twice.
                guard case .history(let rows) = await ask(request, peer), rows.count == asked.count else { break }
                for (offset, row) in rows.enumerated() { histories[first + offset].merge(row) }
            }
        }
        state.act { [walk, histories] state in
            let differences = Array(zip(walk.differences, histories))
            state.judges[node]?.note(differences, of: walk.total, in: earliest...now, cleaning: cleaning)
            // A change that was lost just before the snapshots has passed as one that is on its way.
            guard state.disturbedAt > earliest - Self.delay else { return }
            state.judges[node]?.noteDoubt("a link has changed while the agents were comparing them")
            state.schedule.ask(.link, since: state.disturbedAt, delay: Self.settling)
        }
    }

    /// Waits until a peer has a snapshot that began after some time, and returns its answer.
    private func sums(of node: Int32, for own: Reading, since: Duration) async throws(ServerFailure) -> RowAnswer {
        var pause = Duration.milliseconds(100)
        while true {
            let request = RowRequest.sums(bits: own.rows.bits, age: Self.milliseconds(now - since))
            let answer = try await answer(of: node, to: request)
            guard answer == .pending else { return answer }
            guard now - since < Self.patience, (try? await Task.wait(for: pause)) != nil else {
                throw ServerFailure("its agent does not read them in time")
            }
            pause = min(pause * 2, .seconds(2))
        }
    }

    private func answer(of node: Int32, to request: RowRequest) async throws(ServerFailure) -> RowAnswer {
        let answer = await ask(request, node)
        if case .obstacle(let reason) = answer { throw ServerFailure(reason) }
        return answer
    }
}
