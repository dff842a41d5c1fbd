package import BINMessages

/// The state of the tags on one server, which its node announces in the gossip (FO-11).
package struct TagReport: Hashable, Sendable {
    package enum State: String, Sendable {
        case active, backup, unknown
        /// Active, although the server was told to give the tag up.
        case stuck

        init(isActive: Bool?) { self = isActive.map { $0 ? .active : .backup } ?? .unknown }
    }

    package struct Entry: Hashable, Sendable {
        package var state: State
        /// Whether the checks of the server and the work of the tag succeed.
        package var isSound: Bool

        package var isActive: Bool { state == .active || state == .stuck }
    }

    package static let key = Array("failover/tags".utf8)

    private var entries: [WireName: Entry]

    init(_ entries: [(WireName, Entry)]) { self.entries = Dictionary(entries) { $1 } }

    /// Creates the report of a node that cannot move tags yet.
    /// - Parameter tags: each with whether it is active on the server; nil if that is unknown.
    package init(ofIdleNode tags: [(name: WireName, isActive: Bool?)]) {
        self.init(tags.map { ($0, Entry(state: State(isActive: $1), isSound: true)) })
    }

    /// Reads lines such as `active sound vip`, and skips all others.
    package init(_ value: [UInt8]) {
        self.init(
            value.split(separator: UInt8(ascii: "\n")).compactMap { line in
                let words = line.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
                guard words.count == 3, let state = State(rawValue: String(decoding: words[0], as: UTF8.self)) else {
                    return nil
                }
                return (
                    WireName(bytes: Array(words[2])), Entry(state: state, isSound: words[1].elementsEqual("sound".utf8))
                )
            })
    }

    package subscript(tag: WireName) -> Entry? { entries[tag] }

    package var value: [UInt8] {
        entries.sorted { $0.key.bytes.lexicographicallyPrecedes($1.key.bytes) }.flatMap { name, entry in
            Array("\(entry.state.rawValue) \(entry.isSound ? "sound" : "unsound") ".utf8) + name.bytes + [
                UInt8(ascii: "\n")
            ]
        }
    }
}
