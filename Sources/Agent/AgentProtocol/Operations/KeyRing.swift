import BINWire

/// The fingerprints of the keys of one agent. It encrypts with the first key, and decrypts with any (AG-27).
package struct KeyRing: Equatable, Sendable {
    package let fingerprints: [String]

    package init(_ fingerprints: [String]) { self.fingerprints = fingerprints }

    /// Parses the value in the gossip.
    package init(value: [UInt8]) {
        fingerprints = value.prefix(128).split(separator: UInt8(ascii: " ")).map { String(wire: Array($0)) }
    }

    package var value: [UInt8] { Array(fingerprints.joined(separator: " ").utf8) }

    /// Returns why these keys would cut an agent off from one of the others, as a phrase after "because"; nil if not.
    package func conflict(with others: [Int32: KeyRing]) -> String? {
        for (node, other) in others.sorted(by: { $0.key < $1.key }) {
            if let first = fingerprints.first, !other.fingerprints.contains(first) {
                return "node \(node) lacks the first key, \(first); add it on all hosts before any uses it"
            }
            if let first = other.fingerprints.first, !fingerprints.contains(first) {
                return
                    "node \(node) still encrypts with the key \(first); use another one on all hosts before you remove it"
            }
        }
        return nil
    }
}
