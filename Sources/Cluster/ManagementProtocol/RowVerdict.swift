/// The result of an agent's comparison of one kind of data with the servers of the other agents, row by row (AG-21).
package struct RowVerdict: Equatable, Sendable {
    /// A row that has stayed different, with its state on the agent's own server and on the other one.
    package struct Row: Equatable, Sendable {
        package let name: String
        package let own: String
        package let other: String

        package init(name: String, own: String, other: String) {
            self.name = name
            self.own = own
            self.other = other
        }
    }

    package enum Outcome: Equatable, Sendable {
        case equal
        /// Examples of the rows that differ, and their number.
        case different([Row], count: Int)
        /// The reason why nothing is known, as a phrase after "because".
        case open(String)
    }

    /// The largest number of examples for one peer.
    package static let exampleLimit = 3

    package var peers: [Int32: Outcome] = [:]
    /// Why the agent cannot read the rows of its own server, as a phrase after "because".
    package var obstacle: String?

    package init() {}
}
