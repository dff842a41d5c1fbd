import BINMessages
import BINWire
import LibC
import Scheduling

/// The tags whose command `started` has run on this host without a later `ended`. An empty file stands for each.
///
/// `ended` must follow a crash of the owner. On a backup, it could take the work of the tag from the owner.
/// A further file says that the list is kept. Without that file, any work may have begun.
struct BegunWork: Sendable {
    /// The beginning of the paths; nil if the process has no folder, so that any work may have begun.
    let prefix: String?

    private func path(of tag: WireName) -> String? { prefix.map { "\($0)-\(Array(tag.bytes.prefix(80)).hexadecimal)" } }

    /// Starts the list, unless it is kept already.
    /// - Parameter unknown: the tags whose work a process without such a list may have begun.
    func open(with unknown: [WireName]) async {
        guard let prefix, await BlockingWork.run({ _ in !WholeFile(prefix).exists }) else { return }
        for tag in unknown { await set(tag, hasBegun: true) }
        await Self.set(prefix, exists: true)
    }

    func contains(_ tag: WireName) async -> Bool {
        guard let prefix, let path = path(of: tag) else { return true }
        return await BlockingWork.run { _ in WholeFile(path).exists || !WholeFile(prefix).exists }
    }

    func set(_ tag: WireName, hasBegun: Bool) async {
        if let path = path(of: tag) { await Self.set(path, exists: hasBegun) }
    }

    /// The file is not synchronised, because a slow disk must not delay a takeover.
    private static func set(_ path: String, exists: Bool) async {
        await BlockingWork.run { _ in
            WholeFile(path).createFolders()
            _ = exists ? close(creat(path, 0o600)) : unlink(path)
        }
    }
}
