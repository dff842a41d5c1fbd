/// The load of a node, which the node shares under the key `GossipKey.load`.
public struct NodeLoad: Hashable, Sendable {
    public var dialogs: UInt32
    public var transactions: UInt32

    public init(dialogs: UInt32, transactions: UInt32) {
        self.dialogs = dialogs
        self.transactions = transactions
    }

    /// Decodes the value of `GossipKey.load`: two decimal numbers separated by a space.
    public init?(_ bytes: [UInt8]) {
        let parts = String(decoding: bytes.prefix(32), as: UTF8.self).split(
            separator: " ", omittingEmptySubsequences: false)
        guard parts.count == 2, let dialogs = UInt32(parts[0]), let transactions = UInt32(parts[1]) else { return nil }
        self.init(dialogs: dialogs, transactions: transactions)
    }

    public var bytes: [UInt8] { Array("\(dialogs) \(transactions)".utf8) }

    /// The load score. One transaction counts as ten dialogs.
    package var weight: UInt64 { UInt64(dialogs) + 10 * UInt64(transactions) }
}

extension GossipMember {
    /// Returns the last known load of a member, or nil.
    package func load(of node: Int32) -> NodeLoad? { value(GossipKey.load, of: node).flatMap { NodeLoad($0) } }

    /// Returns the less loaded of two random nodes among `nodes`; nil if none is present with a known load.
    ///
    /// The known loads are some seconds old. If all nodes chose the least loaded node, they would overload it.
    public func destination<Generator: RandomNumberGenerator>(
        among nodes: [Int32], using generator: inout Generator
    ) -> Int32? {
        let loads = nodes.compactMap { node in isPresent(node) ? load(of: node).map { (node, $0.weight) } : nil }
        guard let first = loads.randomElement(using: &generator), let second = loads.randomElement(using: &generator)
        else { return nil }
        return first.1 <= second.1 ? first.0 : second.0
    }
}
