import LibC
import Synchronization

/// The work behind an `osbin_task`: a queue of batches between a Swift task and a thread of the caller.
final class Job: Sendable {
    private struct State {
        var batches: [Batch] = []
        /// The outcome after the last batch; nil while the work runs.
        var end: Result<Void, Failure>?
        var work: Task<Void, Never>?
        /// The work, while it waits until the caller has taken a batch.
        var producer: CheckedContinuation<Void, Never>?
        var isCancelled = false
        /// A pipe that holds one byte while the caller need not wait; nil until it is needed.
        var pipe: (read: CInt, write: CInt, isReadable: Bool)?

        mutating func updatePipe() {
            guard let pipe, pipe.isReadable != (!batches.isEmpty || end != nil) else { return }
            var byte: UInt8 = 0
            _ = pipe.isReadable ? read(pipe.read, &byte, 1) : write(pipe.write, &byte, 1)
            self.pipe?.isReadable.toggle()
        }
    }

    private let state = Mutex(State())
    /// The process in which the work runs; nil for work that is done.
    private let process: pid_t?
    /// The process that first needed threads; 0 for none.
    private static let firstProcess = Atomic<pid_t>(0)

    /// Returns false in the child of a process that has used threads.
    static func claimThreads() -> Bool {
        let (isFirst, first) = firstProcess.compareExchange(expected: 0, desired: getpid(), ordering: .relaxed)
        return isFirst || first == getpid()
    }

    /// Does the work at once, on this thread.
    init(doing work: (inout [Batch]) throws -> Void) {
        process = nil
        var batches: [Batch] = []
        let end = Result { try work(&batches) }.mapError(Failure.init)
        state.withLock { ($0.batches, $0.end) = (batches.filter { $0.count > 0 }, end) }
    }

    /// Starts the work in the background. This task is unstructured, because a C caller has no task of its own.
    init(starting work: @escaping @Sendable (Job) async throws -> Void) {
        guard Self.claimThreads() else {
            process = nil
            state.withLock { $0.end = .failure(.forked) }
            return
        }
        process = getpid()
        let task = Task {
            var end = Result<Void, Failure>.success(())
            do { try await work(self) } catch { end = .failure(Failure(error)) }
            state.withLock {
                ($0.end, $0.work) = (end, nil)
                $0.updatePipe()
            }
        }
        state.withLock { if $0.end == nil { $0.work = task } }
    }

    deinit {
        guard let pipe = state.withLock({ $0.pipe }) else { return }
        close(pipe.read)
        close(pipe.write)
    }

    /// Whether the work stayed behind in the parent process. Its lock may be held for ever.
    var isOrphan: Bool { process.map { $0 != getpid() } ?? false }

    /// Passes a batch on, and waits while the caller is behind.
    func put(_ batch: Batch) async throws {
        guard batch.count > 0 else { return try Task.checkCancellation() }
        await withCheckedContinuation { continuation in
            state.withLock {
                $0.batches.append(batch)
                $0.updatePipe()
                if $0.batches.count < 4 || $0.isCancelled { continuation.resume() } else { $0.producer = continuation }
            }
        }
        try Task.checkCancellation()
    }

    /// Returns the next batch; nil at the end.
    /// - Parameter timeout: in milliseconds; negative for none.
    func next(timeout: Int32) throws(Failure) -> Batch? {
        guard !isOrphan else { throw .forked }
        if let result = take() { return try result.get() }
        if timeout != 0 {
            guard let descriptor else {
                throw Failure(.unavailable, "cannot wait, because there are too many open files")
            }
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            poll(&request, 1, timeout)
        }
        return try (take() ?? .failure(Failure(.again, ""))).get()
    }

    private func take() -> Result<Batch?, Failure>? {
        state.withLock { state in
            guard !state.batches.isEmpty else { return state.end?.map { nil } }
            defer { state.updatePipe() }
            state.producer.take()?.resume()
            return .success(state.batches.removeFirst())
        }
    }

    var descriptor: CInt? {
        guard !isOrphan else { return nil }
        return state.withLock { state in
            var ends: [CInt] = [0, 0]
            if state.pipe == nil, pipe(&ends) == 0 {
                for end in ends { _ = (fcntl(end, F_SETFD, FD_CLOEXEC), fcntl(end, F_SETFL, O_NONBLOCK)) }
                state.pipe = (ends[0], ends[1], false)
                state.updatePipe()
            }
            return state.pipe?.read
        }
    }

    func cancel() {
        guard !isOrphan else { return }
        let (work, producer) = state.withLock {
            $0.isCancelled = true
            return ($0.work, $0.producer.take())
        }
        work?.cancel()
        producer?.resume()
    }
}
