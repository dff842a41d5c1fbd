import BINCapture
import BINFormats
import BINMessages
import OpenSIPSBIN
import Scheduling
import Synchronization

/// Reads the packets of a capture in batches.
final class CapturedPackets: Sendable {
    private struct State: ~Copyable {
        var files: CaptureFiles?
        var interpreter: Interpreter
        var isAtEnd = false
        var seen: UInt64 = 0
        var failure: Failure?
    }

    /// The sentences about whole files that were not passed on yet.
    private final class Warnings: Sendable {
        let sentences = Mutex<[String]>([])
    }

    private let paths: [String]
    private let selection: [String]?
    private let warnings = Warnings()
    private let state: Mutex<State>

    init(_ paths: [String], options: [UInt8]?) throws {
        let settings = try Settings(options, known: ["release", "select"])
        selection = try settings.texts("select")
        guard (1...64).contains(selection?.count ?? 1) else { throw Failure(.invalid, "select needs 1 to 64 fields") }
        self.paths = paths
        state = Mutex(State(interpreter: Interpreter(release: try settings.release)))
    }

    func pass(to job: Job) async throws {
        while let batch = try await BlockingWork.run({ work throws(Failure) in try self.next(work) }) {
            try await job.put(batch)
        }
    }

    private func next(_ work: BlockingWork) throws(Failure) -> Batch? {
        try state.withLock { state throws(Failure) in
            if let failure = state.failure { throw failure }
            guard !state.isAtEnd else { return nil }
            var files =
                state.files.take()
                ?? CaptureFiles(
                    CaptureSet(
                        paths, for: .streaming,
                        warn: { [warnings] sentence in
                            warnings.sentences.withLock { $0.append(sentence) }
                        }))
            var sink = RecordSink(state.interpreter, selection: selection)
            // The next frame of a pipe may take long.
            let size = files.totalBytes == nil ? 1 : 4 * Batch.size
            do throws(CaptureSet.Failure) {
                while !state.isAtEnd, sink.output.count < size, !work.isCancelled {
                    state.isAtEnd = try !files.readFrame(into: &sink)
                }
            } catch {
                state.failure = Failure(.unavailable, "\(error)")
            }
            for sentence in warnings.sentences.withLock({ exchange(&$0, with: []) }) { sink.note(sentence) }
            state.seen |= sink.seen
            for (index, name) in (selection ?? []).enumerated() where state.isAtEnd && state.seen >> index & 1 == 0 {
                sink.note("no packet of the capture has a field '\(name)'")
            }
            state.interpreter = sink.interpreter
            state.files = consume files
            return Batch(sink.output, count: sink.count)
        }
    }
}
