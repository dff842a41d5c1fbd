/// A request of one agent to another about a kind of data that they compare row by row (AG-21).
package enum RowRequest: Equatable, Sendable {
    /// Asks whether the agent can read the rows. Its server is not asked.
    case probe
    /// Asks for the sums of a snapshot that began at most some milliseconds ago. The agent takes one if it has none.
    case sums(bits: Int, age: Int32)
    /// Asks for the first rows of some groups, from an id on.
    case page(serial: Int32, groups: [Int], bits: Int, from: Int64)
    /// Asks for the changes that rows have had in the latest milliseconds.
    case history([Int64], age: Int32)

    /// The largest numbers of groups and of ids in a request.
    package static let limits = (groups: 250, ids: 80)
}

package enum RowAnswer: Equatable, Sendable {
    /// The agent can read the rows, but does not have the snapshot yet.
    case pending
    /// The reason why it cannot, as a phrase after "because".
    case obstacle(String)
    /// The times are the milliseconds since the snapshot began, and those that it has taken.
    case sums([Int64], serial: Int32, age: Int32, cost: Int32)
    case page(RowSnapshot)
    /// One for each id of the request.
    case history([RowHistory])
}
