/// The state of a link, as the management interface of a server lists it.
package enum ListedLink: Hashable, Sendable, CustomStringConvertible {
    case up
    /// The server waits for the answer to a PING.
    case probe
    case down
    /// The server calls the link up, but a test has shown that nothing listens at the other end (CL-88).
    case refused
    case other(String)

    package init(_ word: String) {
        self = [.up, .probe, .down, .refused].first { $0.description == word } ?? .other(word)
    }

    package var description: String {
        switch self {
        case .up: "Up"
        case .probe: "Probe"
        case .down: "Down"
        case .refused: "Up, but the node refuses connections"
        case .other(let word): word
        }
    }
}
