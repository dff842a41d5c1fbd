package import BINMessages

/// The state of the tags on one server, which its node announces in the gossip (FO-11).
package struct TagReport: Hashable, Sendable {
    package enum State: String, Sendable {
        case active, backup, unknown
        /// Active, although the server was told to give the tag up.
        case stuck

        init(isActive: Bool?) { self = isActive.map { $0 ? .active : .backup } ?? .unknown }
    }

    /// A fact about a tag that other nodes act on.
    package enum Mark: String, CaseIterable, Sendable {
        /// The server has no SIP socket at the address of the tag.
        case socketless
        /// Another node has the address, and does not answer there.
        case unreached
        /// The command `started` has not ended yet.
        case starting
    }

    package struct Entry: Hashable, Sendable {
        package var state: State
        /// Whether the checks of the server and the work of the tag succeed.
        package var isSound: Bool
        package var marks: Set<Mark> = []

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

    /// Reads lines such as `active sound vip` and `starting - vip`, and skips all others.
    package init(_ value: [UInt8]) {
        entries = [:]
        for line in value.split(separator: UInt8(ascii: "\n")) {
            let words = line.split(separator: UInt8(ascii: " "), maxSplits: 2, omittingEmptySubsequences: false)
            guard words.count == 3 else { continue }
            let (first, name) = (String(decoding: words[0], as: UTF8.self), WireName(bytes: Array(words[2])))
            if let state = State(rawValue: first) {
                entries[name] = Entry(state: state, isSound: words[1].elementsEqual("sound".utf8))
            } else if let mark = Mark(rawValue: first) {
                entries[name]?.marks.insert(mark)
            }
        }
    }

    package subscript(tag: WireName) -> Entry? { entries[tag] }

    package var value: [UInt8] {
        entries.sorted { $0.key.bytes.lexicographicallyPrecedes($1.key.bytes) }.flatMap { name, entry -> [UInt8] in
            let marks = Mark.allCases.filter(entry.marks.contains).map { "\($0.rawValue) - " }
            let starts = ["\(entry.state.rawValue) \(entry.isSound ? "sound" : "unsound") "] + marks
            return starts.flatMap { Array($0.utf8) + name.bytes + [UInt8(ascii: "\n")] }
        }
    }
}
