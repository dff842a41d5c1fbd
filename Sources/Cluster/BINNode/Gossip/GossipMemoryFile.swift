import BINGossip
import BINMessages
import BINWire
import LibC

/// The reason why a gossip node cannot use its memory file (``GossipNode/Configuration/memory``).
public enum GossipMemoryError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The memory file exists, but cannot be read or is damaged.
    case unreadable(path: String, reason: String)
    case anothers(path: String, cluster: Int32, node: Int32)
    case unwritable(path: String, reason: String)

    public var description: String {
        switch self {
        case .unreadable(let path, let reason): "cannot read the memory file \(path): \(reason)"
        case .anothers(let path, let cluster, let node):
            "the memory file \(path) belongs to node \(node) of cluster \(cluster)"
        case .unwritable(let path, let reason): "cannot write the memory file \(path): \(reason)"
        }
    }
}

/// The file with the data that a gossip node needs after a restart. A crash during a write leaves the old or the new
/// content, never a mixture.
struct GossipMemoryFile: Sendable {
    let path: String
    /// Whether a node may go on after any failed write that leaves no file, and not only on a full disk.
    var mayBeMissing = false
    /// The maximum length of a memory file, in bytes. Valid files are always shorter.
    private static let longest = 1 << 20

    /// Returns the memory of a node; nil if the file does not exist.
    func read(of node: Int32, in cluster: Int32) throws(GossipMemoryError) -> [UInt8]? {
        guard let bytes = try read() else { return nil }
        switch GossipMember.owner(ofMemory: bytes) {
        case (cluster, node)?: return bytes
        case let (cluster, node)?: throw .anothers(path: path, cluster: cluster, node: node)
        case nil: throw .unreadable(path: path, reason: Self.fault(of: bytes))
        }
    }

    private func read() throws(GossipMemoryError) -> [UInt8]? {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try WholeFile(path).contents(upTo: Self.longest)
        } catch {
            if error.code == ENOENT { return nil }
            throw .unreadable(path: path, reason: "\(error)")
        }
        guard bytes.count < Self.longest else {
            throw .unreadable(path: path, reason: "the file is longer than 1 MiB")
        }
        return bytes
    }

    /// Returns why a content is not a memory. The file is one packet, whose version is that of the format.
    static func fault(of bytes: [UInt8]) -> String {
        guard let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
            header.version > GossipLayout.version
        else { return "it is damaged, or another kind of file" }
        return "it has version \(header.version), but this build knows version \(GossipLayout.version)"
    }

    /// Replaces the content of the file, and returns when it is on disk.
    ///
    /// On a full disk, it removes the file instead, which is as safe: the next start then waits before it votes (GS-35).
    /// - Returns: the reason for such a removal.
    func write(_ bytes: [UInt8]) throws(GossipMemoryError) -> GossipMemoryError? {
        do throws(SystemError) {
            try WholeFile(path).replace(with: bytes, mode: 0o600)
            return nil
        } catch {
            let failure = GossipMemoryError.unwritable(path: path, reason: "\(error)")
            // Other errors, such as a folder that cannot be searched, may hide an outdated file.
            if mayBeMissing, access(path, F_OK) != 0, errno == ENOENT || errno == ENOTDIR { return failure }
            guard error.isDiskFull || mayBeMissing, !WholeFile(path).isSpecial, (try? WholeFile(path).remove()) != nil
            else {
                throw failure
            }
            return failure
        }
    }
}
