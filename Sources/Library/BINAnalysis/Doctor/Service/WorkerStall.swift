import BINCapture
import BINWire
import ManagementProtocol

/// A lasting sign that a server does not handle its SIP messages (MI-23).
struct WorkerStall: Sendable {
    enum Kind: Sendable {
        /// All workers of a socket are busy, and the server reads no message.
        case blocked
        /// Bytes wait in a socket, and the server reads no message. Stopped workers count as idle.
        case unread
        /// All workers of a socket are busy, and bytes wait, while the server reads some messages.
        case queued
        /// All workers of a socket are busy, and nothing else is known.
        case busy
    }

    let kind: Kind
    /// The sockets of which all workers were busy in each reading.
    let sockets: Set<String>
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
        sockets = loads.reduce(last.load.saturated) { $0.intersection($1.saturated) }
        hasProgress = loads.contains { $0.messages != last.load.messages }
        waitingBytes = last.load.waitingBytes
        since = readings[first].time
        until = last.time
        switch (sockets.isEmpty, hasProgress, isWaiting) {
        case (false, false, _): kind = .blocked
        case (true, false, true): kind = .unread
        case (false, true, true): kind = .queued
        case (false, true, false): kind = .busy
        case (true, _, _): return nil
        }
    }
}
