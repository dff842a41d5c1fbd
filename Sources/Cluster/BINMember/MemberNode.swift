package import BINMessages
package import BINTransport
package import BINWire
package import NIOCore
import NIOPosix
import Scheduling
import ServiceLifecycle

/// The code that ``ClusterNode`` and ``GossipNode`` share: running a state machine with sockets, clocks and tasks.
package protocol MemberNode: Actor {
    associatedtype Member: MemberStateMachine

    var member: Member { get set }
    var clock: NodeClock { get }
    var inbox: PacketInbox { get }
    var isStopped: Bool { get }
    var timer: NodeTimer { get set }
    /// Whether ``timePassed()`` has something to do soon.
    var hasChores: Bool { get }

    func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant,
        on connection: PacketConnection)

    /// Carries out the actions that ``member`` requested.
    /// - Parameter connection: the connection for answers; nil if no received packet caused the actions.
    func perform(at now: Instant, answering connection: PacketConnection?)

    /// Called after the packets that were read together.
    func batchEnded()

    /// Called repeatedly while the node runs, ten times a second while it ``hasChores``, and otherwise at least once.
    func timePassed()
}

/// The sleep of a node between two ticks.
package struct NodeTimer: Sendable {
    fileprivate let alarm = Alarm()
    /// The end of the sleep, in the nanoseconds of the node's clock.
    fileprivate var due: Int64 = 0

    fileprivate static let chorePause: Int64 = 100_000_000
    fileprivate static let longestPause: Int64 = 1_000_000_000

    package init() {}
}

extension MemberNode {
    package func batchEnded() {}

    private func nextDeadline(after now: Instant) -> Int64 {
        let latest = now.nanoseconds + (hasChores ? NodeTimer.chorePause : NodeTimer.longestPause)
        // A member that must tick at once names the earliest possible time.
        return min(max(member.nextTick ?? .max, now.nanoseconds), latest)
    }

    /// Ends a long sleep earlier if the member or a chore needs that. A short one is left alone, which spares busy nodes the work.
    package func reviewTimer(at now: Instant) {
        guard timer.due - now.nanoseconds > NodeTimer.chorePause, case let due = nextDeadline(after: now),
            due < timer.due
        else { return }
        timer.due = due
        timer.alarm.ring(at: clock.moment(due))
    }

    package func stopTimer() { timer.alarm.ring() }

    package func act<Result, Failure: Error>(
        _ body: (inout Member, Instant) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let now = clock.now
        defer {
            perform(at: now, answering: nil)
            reviewTimer(at: now)
        }
        return try body(&member, now)
    }

    /// Starts the member, and calls its `tick(at:)` whenever that is due.
    package func keepTime() async {
        act { $0.start(at: $1) }
        while !isStopped {
            timer.due = nextDeadline(after: clock.now)
            try? await timer.alarm.wait(until: clock.moment(timer.due))
            guard !isStopped else { return }
            // Lets the node read received packets first. Otherwise the tick could report answered PINGs as unanswered.
            for _ in 0..<8 where inbox.unreadBytes > 0 { await Task.yield() }
            timePassed()
            if let next = member.nextTick, next <= clock.now.nanoseconds { act { $0.tick(at: $1) } }
        }
    }

    package func takePackets() async {
        for await batch in inbox {
            if isStopped { return }
            let connection = batch.connection
            let source = PacketSource(connection)
            let now = clock.now
            batch.forEach { receive($0, $1, from: source, at: now, on: connection) }
            batchEnded()
            reviewTimer(at: now)
            // Lets other tasks use the actor. Without this, a steady stream of packets would block them.
            await Task.yield()
        }
    }
}

/// The background tasks of a node.
package struct NodeTasks: Sendable {
    package typealias Job = @Sendable () async -> Void

    private let jobs: AsyncStream<Job>
    private let queue: AsyncStream<Job>.Continuation

    package init() { (jobs, queue) = AsyncStream.makeStream() }

    package func start(_ job: @escaping Job) { queue.yield(job) }

    package func stop() { queue.finish() }

    /// Runs jobs as they are started, until ``stop()``, a graceful shutdown or the cancellation of the caller's task.
    /// Then runs `end`, and waits for jobs that are still running. They are not cancelled, so `end` can send packets.
    package func run(until end: @escaping Job) async {
        // A detached task does not see the graceful shutdown, which would close the connections too early.
        let work = Task.detached(executorPreference: Current.executor) { [runtime = Current.runtime] in
            await Current.$runtime.withValue(runtime) {
                await withDiscardingTaskGroup { group in
                    for await job in jobs { group.addTask { await job() } }
                    await end()
                }
            }
        }
        await withTaskCancellationOrGracefulShutdownHandler {
            await work.value
        } onCancelOrGracefulShutdown: {
            stop()
        }
    }
}

extension PacketSource {
    package init(_ connection: PacketConnection) {
        self.init(
            address: IPAddress(connection.remoteAddress), connection: connection.id,
            isStream: connection.transport != .udp)
    }
}

extension BINEndpoint {
    /// Resolves the host and returns its address; nil if this fails.
    package func resolve() async -> SocketAddress? {
        let (host, port) = (host, port)
        return try? await NIOThreadPool.singleton.offload {
            try SocketAddress.resolving(host, port: port)
        }
    }
}
