import BINMessages
import ManagementProtocol
import Phrases

// What a remedy would lose.

extension ObservedCluster {
    static let unknownRestartLoss =
        "A restart loses the phones and calls that no other node has; their number is unknown."

    /// Returns the records of a server in a sentence, such as `8 phones and 1 call`; nil if their numbers are unknown.
    func holdings(of node: Int32) -> String? {
        live.examined[node]?.latest.holdings.map {
            "\(Int($0.contacts).counted("phone")) and \(Int($0.dialogs).counted("call"))"
        }
    }

    /// Returns whether a sync of calls could delete some on a node, because another node lacks them.
    ///
    /// A difference names only the minority. So with two nodes, the own calls of one are the missing calls of the other.
    func syncMayDeleteCalls(on node: Int32) -> Bool {
        live.differences.contains {
            $0.capability == CapabilityName.dialogs && !($0.node == node ? $0.surplus : $0.missing).isEmpty
        }
    }

    /// Returns what a restart of a server would lose, or that this is unknown, as sentences.
    func restartLoss(of node: Int32?) -> String {
        guard let node, let counts = live.examined[node]?.latest.holdings, let holdings = holdings(of: node) else {
            return Self.unknownRestartLoss
        }
        func isSafe(_ count: Int32, _ capability: String) -> Bool {
            count == 0
                || live.compared[capability]?.contains(node) == true
                    && !live.differences.contains { $0.capability == capability }
        }
        let owns =
            live.servers[node]?.tags.values.contains(true) == true
            ? " Let another node take its sharing tags first." : ""
        if counts.contacts == 0, counts.dialogs == 0 {
            return "A restart of \(name(node)) loses no phone and no call, because it holds none.\(owns)"
        }
        guard isSafe(counts.contacts, CapabilityName.contacts), isSafe(counts.dialogs, CapabilityName.dialogs) else {
            return "A restart of \(name(node)) loses those of its \(holdings) that no other node has.\(owns)"
        }
        return
            "Other nodes have the phones and calls of \(name(node)), so a restart loses only its TCP connections and its "
            + "requests in progress.\(owns)"
    }
}
