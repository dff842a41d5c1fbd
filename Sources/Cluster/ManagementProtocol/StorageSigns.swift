package import BINFormats

/// The statistics that show whether a server keeps its contacts in memory. No command tells its mode (MI-15).
package struct StorageSigns: Sendable {
    /// A table of contacts; nil without the module `usrloc`.
    package private(set) var table: String?
    /// Whether a table has contacts, or has had one until it expired.
    package private(set) var hasUsedMemory = false
    /// The number of REGISTER requests that the registrar has accepted.
    package private(set) var registrations: Int64 = 0
    /// The number of queries of databases, as far as their modules count them. It may wrap around.
    package private(set) var queries: Int64 = 0

    package init(_ result: JSONValue?) {
        guard case .object(let members)? = result else { return }
        table = ServerStatistics(result).tables.keys.min()
        for (name, value) in members {
            let count = value.integer ?? 0
            if name.hasPrefix("usrloc:"), count > 0 { hasUsedMemory = true }
            if name.hasSuffix(":accepted_regs") { registrations = count }
            if name.hasSuffix("_total_queries") { queries &+= count }
        }
    }
}
