/// An event that a caller of ``ClusterNode`` can wait for.
enum Awaited: Hashable {
    /// A node confirmed packets of a bulk transfer.
    case confirmation(Int32)
    case nodeUp(Int32)
    case linkUp(Int32)
    case linkedBack(Int32)
    /// A node answered the PING with this number, or a later one.
    case pong(Int32, UInt64)
    case reply([UInt8])
}

/// The tasks that wait for an event, each with a timeout.
struct Waits {
    typealias Continuation = CheckedContinuation<Result<[UInt8], NodeError>, Never>

    private struct Wait {
        var awaited: Awaited
        var deadline: Int64
        var timeout: NodeError
        var continuation: Continuation
    }

    private var waits: [UInt64: Wait] = [:]
    private var lastID: UInt64 = 0

    var isEmpty: Bool { waits.isEmpty }

    mutating func nextID() -> UInt64 {
        lastID += 1
        return lastID
    }

    mutating func add(
        _ id: UInt64, _ awaited: Awaited, deadline: Int64, timeout: NodeError, _ continuation: Continuation
    ) {
        waits[id] = Wait(awaited: awaited, deadline: deadline, timeout: timeout, continuation: continuation)
    }

    /// Resumes all tasks that wait for a matching event.
    mutating func resume(_ reply: [UInt8] = [], where isMeant: (Awaited) -> Bool) {
        end { isMeant($0.awaited) ? .success(reply) : nil }
    }

    mutating func cancel(_ id: UInt64) {
        waits.removeValue(forKey: id)?.continuation.resume(returning: .failure(.cancelled))
    }

    mutating func expire(at now: Int64) { end { $0.deadline <= now ? .failure($0.timeout) : nil } }

    mutating func stop() { end { _ in .failure(.stopped) } }

    /// Resumes each task for which `outcome` returns a result.
    private mutating func end(_ outcome: (Wait) -> Result<[UInt8], NodeError>?) {
        for (id, wait) in waits {
            guard let result = outcome(wait) else { continue }
            waits[id] = nil
            wait.continuation.resume(returning: result)
        }
    }
}
