/// The counter of a profile in which `load_balancer` counts the calls of one destination (DL-43).
package struct BalancerLoad: Hashable, Sendable {
    package let resource: String
    /// The id of the destination in the table `load_balancer`.
    package let row: Int

    /// Returns nil for any other counter.
    package init?(profile: String, value: String?) {
        guard profile.hasPrefix("lbX"), let row = value.flatMap({ Int($0, radix: 16) }) else { return nil }
        (resource, self.row) = (String(profile.dropFirst(3)), row)
    }

    /// Returns the URIs by row id, from the rows of ``SharedList/balancerRows``.
    package static func destinations(in rows: [String: String]) -> [Int: String] {
        let pairs = rows.sorted { $0.key < $1.key }.compactMap { name, id in
            Int(id).map { ($0, String(name.prefix { $0 != " " })) }
        }
        return Dictionary(pairs) { first, _ in first }
    }
}
