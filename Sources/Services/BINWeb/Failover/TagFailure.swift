/// A part of failover that is known to fail, as one node sees it.
package enum TagFailure: Hashable, Sendable {
    /// The relation between the node and a tag whose command has failed there.
    package enum CommandState: Hashable, Sendable {
        case owner
        /// The server had the tag before its first lease, so the work of the command may be in place.
        case adopted
        case backup
    }

    /// No node has a lease on a tag, and no known server has it. The causes are sentences.
    case noOwner(String, hasMajority: Bool, causes: [String])
    /// The command `started` of a tag has failed on this node.
    case command(String, reason: String, CommandState)
    /// The SIP probe or the command `check` of this node fails, as a sentence.
    case check(String)
    /// The plan does not fit the server or the other nodes, as a sentence.
    case plan(String)
}
