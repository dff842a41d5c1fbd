package import BINFailover

/// A part of failover that is known to fail, as one node sees it.
package enum TagFailure: Hashable, Sendable {
    /// The relation between the node and a tag whose work has failed there.
    package enum CommandState: Hashable, Sendable {
        case owner
        /// The server had the tag before its first lease, so the work of the command may be in place.
        case adopted
        case backup
    }

    /// No node has a lease on a tag, and no known server has it. The causes are sentences.
    case noOwner(String, hasMajority: Bool, causes: [String])
    /// Adding the address of a tag, or its command `started`, has failed on this node.
    case work(TagKeeper.Work, of: String, reason: String, CommandState)
    /// The process of a node has fallen silent while its server had the tag.
    case abandoned(String, by: Int32)
    case fault(TagFault)
    /// The plan does not fit the server or the other nodes, as a sentence.
    case plan(String)
}
