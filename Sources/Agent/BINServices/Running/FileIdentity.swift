import LibC
import Scheduling

/// Tells whether a path still names the same file or folder. Writes to an open file succeed even after it is deleted.
package struct FileIdentity: Equatable, Sendable {
    private let path: String
    private let numbers: [UInt64]

    /// This blocks.
    package init(_ path: String) {
        var status = stat()
        self.path = path
        numbers =
            stat(path, &status) == 0
            ? [UInt64(truncatingIfNeeded: status.st_dev), UInt64(truncatingIfNeeded: status.st_ino)] : []
    }

    /// Waits until the path names another file, or none, and throws an error that says so.
    package func watch() async throws {
        repeat { try await Task.wait(for: .seconds(5)) } while await BlockingWork.run({ _ in Self(path) }) == self
        throw ServiceFailure(description: "\(path) was removed or replaced")
    }
}
