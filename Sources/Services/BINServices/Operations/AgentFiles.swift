import AgentOperations
import BINManagement
import BINMember
import BINWire
import LibC

/// The small files in the folder of an agent. A fault of one of them is reported, and never ends the agent.
final class AgentFiles: Sendable {
    private struct State {
        /// Why each file is not written, as a sentence.
        var failures: [String: String] = [:]
        /// The files that this build must leave as they are.
        var foreign: Set<String> = []
        /// The damaged files that were renamed, and that the operator has not deleted yet.
        var damaged: Set<String> = []
    }

    private let folder: String?
    private let state = SharedValue(State())

    /// - Parameter folder: nil to store nothing.
    init(in folder: String?) { self.folder = folder }

    /// Passes the content of a file to `parse`, unless it does not exist. This blocks, so call it only at the start.
    /// - Parameter parse: returns false if only a part is usable.
    func read(_ name: String, upTo limit: Int, _ parse: ([UInt8]) throws(StoredFault) -> Bool) {
        guard let file = folder.map({ WholeFile("\($0)/\(name)") }) else { return }
        var fault: StoredFault?
        if file.exists {
            let bytes = file.isSpecial ? nil : try? file.contents(upTo: limit)
            do { fault = try bytes.map(parse) == true ? nil : .damaged } catch { fault = error }
        }
        guard case .laterVersion(let version)? = fault else { return review(file.path, isDamaged: fault != nil) }
        state.act { state in
            state.foreign.insert(name)
            state.failures[name] = "\(file.path) has version \(version), but this build knows version 1"
        }
    }

    /// Renames a damaged file, so that a new one can take its place. Also notices the one of an earlier run.
    func review(_ path: String, isDamaged: Bool) {
        let aside = path + ".damaged"
        if isDamaged { rename(path, aside) }
        if WholeFile(aside).exists { state.act { _ = $0.damaged.insert(aside) } }
    }

    /// Changes a file on a thread that may block. Returns false if that should be tried again.
    func write(_ name: String, _ change: @escaping @Sendable (WholeFile) throws -> Void) async -> Bool {
        guard let folder, !state.act({ $0.foreign.contains(name) }) else { return true }
        let path = "\(folder)/\(name)"
        let failure: String? = await BlockingWork.run { _ in
            do { try change(WholeFile(path)) } catch { return "cannot write \(path): \(error)" }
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
