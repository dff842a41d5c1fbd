package import BINMessages

/// A key in the shared state of a node, with its value. The value is nil if the key was deleted.
package struct StateEntry: Hashable, Sendable {
    package var key: [UInt8]
    package var version: Int32
    package var value: [UInt8]?

    /// The encoded length, in bytes.
    var size: Int { 10 + key.count + (value.map { 2 + $0.count } ?? 0) }
}

/// The keys that the gossip itself uses (Spec/extensions/gossip.md, reserved keys).
public enum GossipKey {
    public static let url = Array("url".utf8)
    public static let site = Array("site".utf8)
    package static let rack = Array("rack".utf8)
    /// The names of the node's groups, separated by single spaces.
    public static let groups = Array("groups".utf8)
    /// The load of the node, as a ``NodeLoad``.
    package static let load = Array("load".utf8)
    /// The prefix of keys such as `own/FLAG`, which announce an owned flag. The value is the fencing number.
    static let ownPrefix = Array("own/".utf8)

    /// The key by which a node announces the version of its table (GS-61).
    package static let table = ownPrefix + Array("/table".utf8)

    static func own(_ flag: WireName) -> [UInt8] { ownPrefix + flag.bytes }
    /// The key by which a node announces that it does not take a flag. The value is empty.
    package static func unavailable(_ flag: WireName) -> [UInt8] { Array("off/".utf8) + flag.bytes }
}
