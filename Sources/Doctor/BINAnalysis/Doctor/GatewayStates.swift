import BINCapture

/// Finds destinations whose state one node sets, and another one sets back, again and again.
struct GatewayStates: Sendable {
    struct Gateway: Hashable, Sendable {
        var capability: String
        /// The destination in words, with its group or partition.
        var name: String
    }

    struct Dispute: Sendable {
        var nodes: [Int32]
        var turns: Attempts
    }

    private struct History {
        /// The latest state that each node reported.
        var states: [Int32: Int32] = [:]
        var last: (node: Int32, state: Int32)
        /// The changes since a node last changed its own mind. Nodes that agree on a flapping gateway do that.
        var turns: Attempts?
    }

    private var histories: [Gateway: History] = [:]

    var disputes: [(gateway: Gateway, dispute: Dispute)] {
        histories.compactMap { gateway, history in
            guard let turns = history.turns, turns.count >= 4 else { return nil }
            return (gateway, Dispute(nodes: history.states.keys.sorted(), turns: turns))
        }.sorted { ($0.gateway.capability, $0.gateway.name) < ($1.gateway.capability, $1.gateway.name) }
    }

    mutating func note(_ state: Int32, of gateway: Gateway, by node: Int32, at time: CaptureTime) {
        guard histories[gateway].map({ $0.states.count < 64 }) ?? (histories.count < ClusterObserver.limit) else {
            return
        }
        var history = histories[gateway] ?? History(last: (node, state))
        if history.states.updateValue(state, forKey: node) ?? state != state {
            history.turns = nil
        } else if history.last.node != node, history.last.state != state {
            history.turns.add(time)
        }
        history.last = (node, state)
        histories[gateway] = history
    }
}
