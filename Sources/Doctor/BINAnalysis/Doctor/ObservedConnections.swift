package import BINCapture

/// The TCP connections from one host to another, as far as they failed.
package struct ObservedConnections: Sendable {
    /// Requests that the destination refused, and their port. Nil after the destination accepted one.
    package var refused: Attempts?
    /// Requests without any answer. Nil after an answer.
    package var unanswered: Attempts?
    /// Retransmissions of bytes that the destination does not acknowledge. Nil after new bytes.
    package var unacknowledged: Attempts?
    package var lastAccepted: CaptureTime?
    /// The port of the failed requests.
    package var port: UInt16 = 0
    /// Connections that the destination accepted and ended at once. Nil after one has lasted.
    var dropped: Attempts?
    /// Requests in a row that were answered after the timeout of a PING, with the delay of the latest.
    var late: (attempts: Attempts, seconds: Double)?
    var lateAnswers: Attempts?
    /// Requests in a row that the client gave up before the answer came, with the delay of the latest.
    var abandoned: (attempts: Attempts, seconds: Double)?
    /// The time of the request for the newest connection, if its answer was slow and it has carried nothing yet.
    var slowRequest: CaptureTime?
    /// Retransmissions of a large segment that smaller ones have overtaken.
    var oversized: (attempts: Attempts, size: Int)?
    /// The first request from each of the latest ports that wait for an answer.
    var requests: [(port: UInt16, time: CaptureTime)] = []
    /// The port of the latest accepted connection; nil after the client has ended it, or the destination did so at once.
    var newest: UInt16?

    /// The default of `tcp_connect_timeout` in seconds, less a margin.
    private static let connectTimeout = 0.09

    /// Adds the state of another port of the same host.
    mutating func merge(_ other: ObservedConnections) {
        if (other.refused?.count ?? 0) > (refused?.count ?? 0) { (refused, port) = (other.refused, other.port) }
        if (other.unanswered?.count ?? 0) > (unanswered?.count ?? 0) {
            (unanswered, port) = (other.unanswered, other.port)
        }
        unacknowledged = unacknowledged ?? other.unacknowledged
        (dropped, late, oversized) = (dropped ?? other.dropped, late ?? other.late, oversized ?? other.oversized)
        abandoned = abandoned ?? other.abandoned
        lastAccepted = [lastAccepted, other.lastAccepted].compactMap { $0 }.max()
    }

    /// The failures that show that packets do not reach the destination, although it did not refuse them.
    package var lost: Attempts? {
        // One retransmission is normal. Several over more than a second are not.
        let stalled = [unacknowledged, unanswered].compactMap { $0 }.filter { $0.count > 2 && $0.duration > 1 }
        return stalled.min { $0.first < $1.first }
    }

    /// Nil if connections work, or have failed only briefly, as during a restart.
    var failure: ConnectionFailure? {
        if let oversized { return ConnectionFailure(kind: .oversized(oversized.size), attempts: oversized.attempts) }
        if let refused, refused.count > 1, refused.duration > 1 {
            return ConnectionFailure(kind: .refused, attempts: refused)
        }
        if let dropped, dropped.count > 2, dropped.duration > 1 {
            return ConnectionFailure(kind: .dropped, attempts: dropped)
        }
        // TCP repeats a request at growing intervals, so a look may have only two.
        if let lost = lost ?? unanswered.flatMap({ $0.count > 1 && $0.duration > 1 ? $0 : nil }) {
            return ConnectionFailure(kind: .unanswered, attempts: lost)
        }
        if let (attempts, seconds) = abandoned, attempts.count > 2, attempts.duration > 1 {
            return ConnectionFailure(kind: .abandoned(seconds), attempts: attempts)
        }
        return late.map { ConnectionFailure(kind: .late($0.seconds), attempts: $0.attempts) }
    }

    /// Notes a request from a port of the client.
    mutating func noteRequest(from port: UInt16, at time: CaptureTime) {
        unanswered.add(time)
        if requests.count == 8 { requests.removeFirst() }
        if !requests.contains(where: { $0.port == port }) { requests.append((port, time)) }
    }

    mutating func noteAcceptance(of port: UInt16, at time: CaptureTime) {
        let delay = requests.first { $0.port == port }.map { time.seconds(since: $0.time) } ?? 0
        // The first answer after a cut is late, too, so only a row of late ones counts.
        var attempts = lateAnswers
        attempts.add(time)
        lateAnswers = delay > 0.9 * ClusterObserver.pingTimeout ? attempts : nil
        late = lateAnswers.flatMap { $0.count > 1 ? ($0, delay) : nil }
        // The previous connection has lasted.
        if newest != nil { (dropped, abandoned) = (nil, nil) }
        // In captures of both hosts, the answer shows after half of the round trip.
        slowRequest = delay > Self.connectTimeout / 2 ? requests.first { $0.port == port }?.time : nil
        if slowRequest == nil { abandoned = nil }
        (unanswered, refused, lastAccepted, newest) = (nil, nil, time, port)
        requests.removeAll { $0.port == port }
    }

    /// Notes that the server has ended the connection from a port.
    mutating func noteClosure(of port: UInt16, at time: CaptureTime) {
        guard port == newest, let lastAccepted, time.seconds(since: lastAccepted) < 1.5 else { return }
        dropped.add(time)
        newest = nil
    }

    /// Notes that the client has ended the connection from a port, as a probe does. The server's end is then no failure.
    mutating func noteWithdrawal(of port: UInt16, at time: CaptureTime) {
        guard port == newest else { return }
        newest = nil
        guard let delay = slowRequest.take().map({ time.seconds(since: $0) }), let lastAccepted,
            delay > Self.connectTimeout, time.seconds(since: lastAccepted) < 1.5
        else { return abandoned = nil }
        var attempts = abandoned?.attempts
        attempts.add(time)
        abandoned = attempts.map { ($0, delay) }
    }

    /// Notes that the connection from a port carries bytes.
    mutating func noteUse(of port: UInt16, at time: CaptureTime) {
        if let index = requests.firstIndex(where: { $0.port == port }) {
            requests.remove(at: index)
            unanswered = nil
        }
        (slowRequest, abandoned) = (nil, nil)
        if dropped != nil, let lastAccepted, time.seconds(since: lastAccepted) > 3 { dropped = nil }
    }

    /// Returns the state at a later time. An idle connection that has lasted proves as much as one that carries bytes.
    func aged(to time: CaptureTime) -> ObservedConnections {
        var state = self
        if newest != nil, let lastAccepted, time.seconds(since: lastAccepted) > 3 {
            (state.dropped, state.abandoned) = (nil, nil)
        }
        return state
    }

    mutating func noteRepetition(ofLostSize size: Int, at time: CaptureTime) {
        unacknowledged.add(time)
        guard size > 0 else { return }
        var attempts = oversized?.attempts
        attempts.add(time)
        oversized = attempts.map { ($0, size) }
    }
}
