import BINCluster
import BINMember
import BINReplica
import BINSources
import Scheduling

/// Keeps the gateways and the cache that members hear of, and passes signals to any number of loops.
///
/// It keeps a kind from its first use on, so only that use and each gap cost a server a sync.
final class SignalBoard: SourceObserver {
    typealias Kind = ClusterSignal.Kind

    private struct Subscriber {
        let kinds: Set<Kind>
        let inlet: Feed<[ClusterSignal]>.Inlet
        /// It learns of no gap before this time, because the state is probably about to come.
        let quietUntil: TimePoint
        var mark: ClusterSignal?
        var toldAt = TimePoint.now
        /// The number of gaps before its latest `current`.
        var gaps = 0
        var isBehind = false
    }

    private struct State {
        var subscribers: [Int: Subscriber] = [:]
        var lastNumber = 0
        var wanted: Set<Kind> = []
        /// The kinds whose state was read since the latest gap.
        var read: Set<Kind> = [.message]
        var table: [[[UInt8]]: ClusterSignal] = [:]
        /// The changes during a read; nil while none runs.
        var held: [ClusterSignal]?
        var gap: (reason: String, time: TimePoint)?
        var gaps = 0
        var sweptAt = TimePoint.now
        var isEnded = false
        var observed: [MemberSource] = []

        /// Whether all states are read, and all subscribers know that.
        var isSettled: Bool {
            wanted.isSubset(of: read) && subscribers.values.allSatisfy { $0.mark?.kind == .current && !$0.isBehind }
        }

        mutating func noteGap(_ reason: String) {
            gap = (reason, .now)
            read = [.message]
            held = nil
            gaps += 1
        }

        mutating func take(_ signal: ClusterSignal) {
            guard wanted.contains(signal.kind) else { return }
            if let key = signal.key {
                held?.append(signal)
                table[key] = signal.isRemoval ? nil : signal
                if max(table.count, held?.count ?? 0) > SignalBoard.entryLimit {
                    table = [:]
                    return noteGap("the servers share more than \(SignalBoard.entryLimit) entries")
                }
            }
            for (number, subscriber) in subscribers where subscriber.kinds.contains(signal.kind) {
                guard signal.kind == .message || subscriber.mark?.kind == .current else { continue }
                if subscriber.isBehind || subscriber.inlet.backlog > SignalBoard.backlogLimit {
                    subscribers[number]?.isBehind = true
                } else {
                    subscriber.inlet.put([signal])
                }
            }
        }
    }

    /// The signals that begin at the members' own servers, for other agents.
    let log = SharedValue(SignalLog(run: .random(in: 0 ... .max)))
    private let state = SharedValue(State())
    /// The requests that wait until the log grows or is interrupted.
    let logReaders = Subscribers()
    /// Rings with each new subscriber, and from then on with each gap.
    private let alarm = Alarm()

    private static let entryLimit = 1_000_000
    private static let backlogLimit = 10_000

    func subscribe(to kinds: Set<Kind>) -> Feed<[ClusterSignal]> {
        let (feed, silence) = (Feed<[ClusterSignal]>(), Duration.seconds(kinds == [.message] ? 1 : 5))
        let number: Int? = state.act { state in
            guard !state.isEnded else { return nil }
            state.lastNumber += 1
            state.wanted.formUnion(kinds)
            state.subscribers[state.lastNumber] = Subscriber(
                kinds: kinds, inlet: feed.inlet, quietUntil: .now + silence)
            return state.lastNumber
        }
        guard let number else { return Feed(failing: .ended) }
        alarm.ring()
        feed.inlet.onEnd { [state] in state.act { $0.subscribers[number] = nil } }
        return feed
    }

    // MARK: Hearing

    var interests: Interests { .gaps }

    /// Begins to hear the members that are new.
    func observe(_ members: [MemberSource]) {
        let known = state.act { exchange(&$0.observed, with: members) }
        for member in members where !known.contains(where: { $0 === member }) {
            member.add(self)
            // An agent that has already asked may have missed signals of this member.
            log.act { $0.interrupt() }
            logReaders.ring()
        }
    }

    func note(_ event: SourceEvent) {
        switch event {
        case .message(let message): hear(ClusterSignal(message))
        case .other(let packet, let capability, let node):
            guard state.act({ !$0.wanted.isEmpty }) || log.act({ $0.isRead }) else { return }
            ClusterSignal(packet, of: capability, from: node).map(hear)
        case .gap(let gap, ClusterRecord.Kind.allCases):
            log.act { $0.interrupt() }
            logReaders.ring()
            noteGap(gap.reason)
        default: break
        }
    }

    private func hear(_ signal: ClusterSignal) {
        log.act { $0.append(signal) }
        logReaders.ring()
        take([signal])
    }

    func take(_ signals: [ClusterSignal]) { state.act { state in for signal in signals { state.take(signal) } } }

    func noteGap(_ reason: String) {
        state.act { $0.noteGap(reason) }
        if state.act({ !$0.wanted.isEmpty }) { alarm.ring() }
    }

    /// Returns why members would miss signals; nil if they hear each server that runs.
    static func obstacle(to members: [MemberSource]) -> String? {
        let servers = members.flatMap(\.roster.peers).filter(\.isServer)
        guard servers.contains(where: \.isLinked) else { return "no server has a link to this member" }
        return servers.first { $0.isAlive && !$0.isLinked }.map { "node \($0.id) has no link to this member" }
    }

    // MARK: Running

    /// Reads states and tells the loops of gaps, until the task is cancelled.
    /// - Parameters:
    ///   - obstacle: returns why the signals of other agents may be missing at present.
    ///   - snapshot: returns the packets of syncs with all states of a kind.
    func run(
        members: @escaping @Sendable () -> [MemberSource], obstacle: @escaping @Sendable () -> String? = { nil },
        snapshot: (Kind) async throws -> [[UInt8]]
    ) async {
        @Sendable func look() {
            let members = members()
            observe(members)
            for case let reason? in [obstacle(), Self.obstacle(to: members)] { noteGap(reason) }
            tell()
        }
        observe(members())
        try? await alarm.wait()
        while !Task.isCancelled {
            look()
            await readStates(from: snapshot, meanwhile: look)
            try? await Task.wait(for: .milliseconds(100))
            // Entries expire, and readers expect a sign of life.
            if state.act({ $0.isSettled }) { try? await alarm.wait(until: .now + .seconds(1)) }
        }
        let subscribers = state.act { state in
            state.isEnded = true
            // The members keep their observers alive.
            state.observed = []
            return Array(state.subscribers.values)
        }
        for subscriber in subscribers { subscriber.inlet.end() }
    }

    private func readStates(
        from snapshot: (Kind) async throws -> [[UInt8]], meanwhile look: @escaping @Sendable () -> Void
    ) async {
        let due: Set<Kind> = state.act { state in
            guard state.gap.map({ .now - $0.time > .seconds(1) }) != false else { return [] }
            let due = state.wanted.subtracting(state.read)
            if !due.isEmpty { state.held = [] }
            return due
        }
        guard !due.isEmpty else { return }
        // A sync may have to wait for its turn, and readers must learn of gaps meanwhile.
        async let _: Void = { while (try? await Task.wait(for: .milliseconds(100))) != nil { look() } }()
        var packets: [[UInt8]] = []
        for kind in due {
            do { packets += try await snapshot(kind) } catch {
                return await rest(after: "no server has given a sync of the \(kind == .cache ? "cache" : "gateways")")
            }
        }
        guard let signals = ClusterSignal.all(inSync: packets) else {
            return await rest(after: "a sync cannot be read; gateways and the cache need OpenSIPS 3.4 or later")
        }
        state.act { state in
            guard let held = state.held.take() else { return }
            state.table = state.table.filter { !due.contains($1.kind) }
            for signal in signals + held {
                if let key = signal.key { state.table[key] = signal.isRemoval ? nil : signal }
            }
            state.read.formUnion(due)
        }
    }

    /// Puts off the next read, so that a failing one does not keep a server busy.
    private func rest(after failure: String) async {
        state.act { state in
            state.noteGap(failure)
            state.gap?.time += .seconds(4)
        }
    }

    private func tell() {
        let now = ReplicaTime(milliseconds: NodeClock.unixMilliseconds)
        state.act { state in
            if .now - state.sweptAt > .seconds(1) {
                state.sweptAt = .now
                let expired = state.table.values.filter { $0.entry?.expires ?? now < now }
                for signal in expired { state.take(signal.removal) }
            }
            let recent = state.gap.flatMap { .now - $0.time < .milliseconds(300) ? $0.reason : nil }
            for (number, var subscriber) in state.subscribers {
                defer { state.subscribers[number] = subscriber }
                if subscriber.isBehind, subscriber.inlet.backlog > 0 { continue }
                let unread =
                    subscriber.kinds.isSubset(of: state.read) ? nil : state.gap?.reason ?? "the state is being read"
                var reason = recent ?? unread
                if subscriber.mark?.kind == .current, subscriber.gaps != state.gaps { reason = state.gap?.reason }
                if exchange(&subscriber.isBehind, with: false) { reason = "the signals were not read in time" }
                let mark = reason.map(ClusterSignal.stale) ?? ClusterSignal(kind: .current)
                if mark != subscriber.mark, reason == nil || subscriber.mark != nil || subscriber.quietUntil < .now {
                    let present = reason == nil ? state.table.values.filter { subscriber.kinds.contains($0.kind) } : []
                    subscriber.inlet.put(present + [mark])
                    (subscriber.mark, subscriber.gaps, subscriber.toldAt) = (mark, state.gaps, .now)
                } else if .now - subscriber.toldAt > .seconds(1), subscriber.inlet.backlog == 0 {
                    // An empty batch shows that the board still runs.
                    subscriber.inlet.put([])
                    subscriber.toldAt = .now
                }
            }
        }
    }
}
