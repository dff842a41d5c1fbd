import ArgumentParser
import BINFormats
import BINStore
import Scheduling

extension StoreLocation {
    /// Parses a store to write; nil for `memory:`, with which a mirror only prints the numbers of records.
    init?(target text: String) throws {
        guard text != "memory:" else { return nil }
        // A mistyped scheme must not become the name of a new file.
        guard text.contains(":") || text.isEmpty else {
            self = .sqlite(path: text)
            return
        }
        do { try self.init(url: text) } catch { throw ValidationError("\(error)") }
    }

    /// Parses a store to read: a path, `sqlite:FILE` or `redis://HOST:PORT[,HOST:PORT…]`.
    init(argument text: String) throws {
        guard Self.schemes.contains(where: text.hasPrefix) else {
            self = .sqlite(path: text)
            return
        }
        do { try self.init(url: text) } catch { throw ValidationError("\(error)") }
    }

    /// Lets `body` read the store on a thread that may block. Then warns if the store was not current at the start.
    func read(_ body: (StoreLocation) async throws -> Void) async throws {
        try await withBlockingThread {
            let warning = try currency().warning
            try await body(self)
            if let warning { Terminal.complain("warning: \(warning)") }
        }
    }
}
