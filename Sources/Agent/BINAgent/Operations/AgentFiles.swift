import AgentProtocol
import BINMember
import BINServices
import LibC
import Scheduling
import ServiceLifecycle

/// The folder of an agent, and the small files in it. A fault of one of them is reported, and never ends the agent.
final class AgentFiles: Sendable {
    /// Another agent has the folder.
    struct Taken: Error, CustomStringConvertible {
        let description: String
    }

    private struct State {
        /// Why each file is not written, as a sentence.
        var failures: [String: String] = [:]
        /// The files that this build must leave as they are.
        var foreign: Set<String> = []
        /// The damaged files that were renamed, and that the operator has not deleted yet.
        var damaged: Set<String> = []
        /// The files whose folder could not be opened at the start.
        var unread: Set<String> = []
        var lock: (lock: ProcessLock, folder: FileIdentity)?
    }

    private let folder: String?
    private let state = SharedValue(State())

    /// - Parameter folder: nil to store nothing.
    init(in folder: String?) { self.folder = folder }

    /// Returns nil without a folder.
    func path(of name: String) -> String? { folder.map { "\($0)/\(name)" } }

    /// Creates the folder if it is missing, and keeps other agents out of it. This blocks.
    /// - Throws: ``Taken``, or the reason why the folder cannot be opened.
    func claim() throws {
        guard let folder else { return }
        WholeFile(folder + "/").createFolders()
        let identity = FileIdentity(folder)
        let result: Result<Bool, SystemError> = state.act { state in
            if state.lock?.folder == identity { return .success(true) }
            state.lock = nil
            do throws(SystemError) { state.lock = try ProcessLock(folder: folder).map { ($0, identity) } } catch {
                return .failure(error)
            }
            return .success(state.lock != nil)
        }
        switch result {
        case .success(true): break
        case .success(false):
            throw Taken(
                description: "another agent uses the folder \(folder); stop that one, or name another with --state")
        case .failure(let error): throw ServiceFailure(description: "cannot open the folder \(folder): \(error)")
        }
    }

    /// Like ``claim()``, but throws only ``Taken``. The ``duty(in:)`` reports the other faults.
    func excludeOtherAgents() throws {
        do { try claim() } catch let taken as Taken { throw taken } catch {}
    }

    func release() { state.act { $0.lock = nil } }

    /// Returns the service that keeps the folder in place, and reports it if that cannot be written.
    func duty(in failing: FailingDuties) -> some Service {
        Duty<Void>(.files, in: failing) {
            try await self.check()
        } use: { _ in
            try await Job {
                while true {
                    try await Task.wait(for: .seconds(10))
                    try await self.check()
                }
            }.run()
        }
    }

    private func check() async throws {
        guard let folder else { return }
        try await BlockingWork.run { [self] _ in
            try claim()
            guard access(folder, W_OK) == 0 else {
                throw ServiceFailure(description: "cannot write to the folder \(folder): \(SystemError.last)")
            }
        }
    }

    /// Passes the content of a file to `parse`, unless it does not exist. This blocks, so call it only at the start.
    /// - Parameter parse: returns false if only a part is usable.
    func read(_ name: String, upTo limit: Int, _ parse: ([UInt8]) throws(StoredFault) -> Bool) {
        guard let file = folder.map({ WholeFile("\($0)/\(name)") }) else { return }
        var fault: StoredFault?
        if state.act({ $0.lock == nil }) {
            state.act { _ = $0.unread.insert(name) }
        } else if file.exists {
            let bytes = file.isSpecial ? nil : try? file.contents(upTo: limit)
            do { fault = try bytes.map(parse) == true ? nil : .damaged } catch { fault = error }
        }
        guard case .laterVersion(let version)? = fault else {
            review(file.path, isDamaged: fault != nil)
            return
        }
        state.act { state in
            state.foreign.insert(name)
            state.failures[name] = "\(file.path) has version \(version), but this build knows version 1"
        }
    }

    /// Renames a damaged file, so that a new one can take its place. Also notices the one of an earlier run.
    /// - Returns: whether it has renamed the file.
    @discardableResult
    func review(_ path: String, isDamaged: Bool) -> Bool {
        let aside = path + ".damaged"
        let isRenamed = isDamaged && (try? claim()) != nil && rename(path, aside) == 0
        // SQLite would take these for parts of the new file.
        for suffix in ["-wal", "-shm"] where isRenamed { unlink(path + suffix) }
        if WholeFile(aside).exists { state.act { _ = $0.damaged.insert(aside) } }
        return isRenamed
    }

    /// Changes a file on a thread that may block. Returns false if that should be tried again.
    func write(_ name: String, _ change: @escaping @Sendable (WholeFile) throws -> Void) async -> Bool {
        guard let folder, !state.act({ $0.foreign.contains(name) }) else { return true }
        let path = "\(folder)/\(name)"
        let failure: String? = await BlockingWork.run { [self] _ in
            do {
                try claim()
                // A file that has appeared since the start was not read, so its content must be kept.
                if state.act({ $0.unread.remove(name) != nil }) { review(path, isDamaged: true) }
                try change(WholeFile(path))
            } catch {
                return "cannot write \(path): \(error)"
            }
            return nil
        }
        state.act { $0.failures[name] = failure }
        return failure == nil
    }

    /// Returns why a file is not written, as a sentence.
    func failure(of name: String) -> String? { state.act { $0.failures[name] } }

    /// The present faults, as sentences.
    var problems: [String] {
        state.act { state in
            state.damaged = state.damaged.filter { WholeFile($0).exists }
            return state.failures.values.sorted() + state.damaged.sorted().map { "a damaged file was renamed to \($0)" }
        }
    }
}
