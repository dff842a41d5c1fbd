/// What a request may do. Each right includes the earlier ones.
package enum HTTPRight: Comparable, Sendable, CaseIterable {
    /// Ask whether the process works.
    case health
    case metrics
    /// Read the state of nodes, links and tags, which names no phone or call.
    case status
    /// Read phones, calls, counters, shared values and their history.
    case records
    /// Change something, or give an order.
    case write
    /// Reload or unlink the process, as only root and the user of the process may do.
    case control
}
