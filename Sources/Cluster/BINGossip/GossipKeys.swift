import BINWire

/// The keys that all members share to encrypt gossip (GS-43). A node encrypts with the first key and decrypts with any.
///
/// To replace a key, change the list on all nodes in three steps: append the new key, move it to the front, and remove
/// the old key. Finish each step on all nodes before the next one.
public struct GossipKeys: Hashable, Sendable {
    /// The maximum number of keys.
    package static let most = 8
    /// The length of a key, in bytes.
    static let keyBytes = 32

    let keys: [[UInt8]]

    /// Reads one key per line, written as 64 hexadecimal digits. Empty lines and lines that begin with `#` are ignored.
    public init(parsing text: String) throws(GossipKeyError) {
        var keys: [[UInt8]] = []
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let line = line.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            guard !line.isEmpty, !line.hasPrefix("#") else { continue }
            guard let key = [UInt8](hexadecimal: line), key.count == Self.keyBytes else {
                throw .invalidKey(line: index + 1)
            }
            keys.append(key)
        }
        guard !keys.isEmpty else { throw .noKey }
        guard keys.count <= Self.most else { throw .tooManyKeys(keys.count) }
        self.keys = keys
    }
}

/// The reason why a text is not a valid list of keys. Its description never contains the text, which may be secret.
public enum GossipKeyError: Error, Hashable, Sendable, CustomStringConvertible {
    case noKey
    case invalidKey(line: Int)
    case tooManyKeys(Int)

    public var description: String {
        switch self {
        case .noKey: "it has no key: 'openssl rand -hex 32' makes one"
        case .invalidKey(let line):
            "line \(line) is not a key of 64 hexadecimal digits: 'openssl rand -hex 32' makes one"
        case .tooManyKeys(let count): "\(count) keys exceed the limit of \(GossipKeys.most)"
        }
    }
}
