package import BINFailover
package import BINGossip
package import BINNode

extension GossipNode {
    /// Passes on an order of an operator. All nodes receive it, and those that it concerns carry it out.
    package func give(_ order: Order.Content) throws(GossipStateError) {
        var order = Order(order, at: NodeClock.unixMilliseconds)
        // The clock of a node that gave an earlier order may be ahead.
        for member in members {
            guard let value = member.state.first(where: { $0.key == order.key })?.value,
                let known = Order(key: order.key, value: value)
            else { continue }
            order.time = max(order.time, known.time + 1)
        }
        try set(order.key, to: order.value)
    }

    /// The latest order about the withdrawal of each server.
    package var drains: [Int32: Order] {
        var latest: [Int32: Order] = [:]
        for member in members {
            for (key, value) in member.state {
                guard let order = Order(key: key, value: value), case .drain(let node, _) = order.content,
                    order.time > latest[node]?.time ?? 0
                else { continue }
                latest[node] = order
            }
        }
        return latest
    }
}
