import BINMessages
import BINWire
import LibC
import Scheduling

/// The tags whose command `started` has run on this host without a later `ended`. An empty file stands for each.
///
/// `ended` must follow a crash of the owner. On a backup, it could take the work of the tag from the owner.
struct BegunWork: Sendable {
    /// The beginning of the paths; nil if the process has no folder, so that any work may have begun.
    let prefix: String?

    private func path(of tag: WireName) -> String? { prefix.map { "\($0)-\(Array(tag.bytes.prefix(80)).hexadecimal)" } }

    func contains(_ tag: WireName) async -> Bool {
        guard let path = path(of: tag) else { return true }
        return await BlockingWork.run { _ in WholeFile(path).exists }
    }

    /// The file is not synchronised, because a slow disk must not delay a takeover.
    func set(_ tag: WireName, hasBegun: Bool) async {
        guard let path = path(of: tag) else { return }
        await BlockingWork.run { _ in
            WholeFile(path).createFolders()
            _ = hasBegun ? close(creat(path, 0o600)) : unlink(path)
        }
    }
}
