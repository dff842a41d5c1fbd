import BINCapture
import ManagementProtocol

/// A lasting sign that a server does not handle its SIP messages (MI-23).
struct WorkerStall: Sendable {
    enum Kind: Sendable {
        /// All workers of a socket are busy, and they read no message.
        case blocked
        /// Bytes wait in a socket, and its workers read no message. Stopped workers count as idle.
        case unread
        /// All workers of a socket are busy, and bytes wait, while the server reads some messages.
        case queued
        /// All workers of a socket are busy, and nothing else is known.
        case busy
    }

    let kind: Kind
    /// The sockets of which all workers were busy in each reading, or else those that are not read.
    let sockets: Set<String>
    let areWorkersBusy: Bool
    let waitingBytes: Int64
    let hasProgress: Bool
    let since: CaptureTime
    let until: CaptureTime

    /// The seconds for which a sign must last. A burst of requests, or a sync, can occupy all workers for a moment.
    private static let minimumDuration = 8.0

    init?(of server: ExaminedServer) {
        let readings = server.history.compactMap { time, result in result.load.map { (time: time, load: $0) } }
        guard server.latest.load != nil, let last = readings.last,
            let first = readings.lastIndex(where: { last.time.seconds(since: $0.time) >= Self.minimumDuration })
        else { return nil }
        let loads = readings[first...].map(\.load)
        let isWaiting = loads.allSatisfy { $0.waitingBytes > 0 }
        let saturated = loads.reduce(last.load.saturated) { $0.intersection($1.saturated) }
        // The count of messages covers all sockets, so the probes of an agent at another one keep it rising.
        let unread = Set(last.load.waiting.keys).filter { socket in
            let bytes = loads.map { $0.working.contains(socket) ? 0 : $0.waiting[socket] ?? 0 }
            return bytes[0] > 0 && bytes == bytes.sorted()
        }
        sockets = unread.isEmpty ? saturated : unread
        areWorkersBusy = !sockets.isEmpty && sockets.isSubset(of: saturated)
        hasProgress = unread.isEmpty && loads.contains { $0.messages != last.load.messages }
        waitingBytes = last.load.waitingBytes
        since = readings[first].time
        until = last.time
        switch (areWorkersBusy, hasProgress, isWaiting) {
        case (true, false, _): kind = .blocked
        case (false, false, true): kind = .unread
        case (true, true, true): kind = .queued
        case (true, true, false): kind = .busy
        case (false, _, _): return nil
        }
    }
}
