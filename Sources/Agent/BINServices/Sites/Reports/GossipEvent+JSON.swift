import BINFormats
package import BINGossip
import BINMessages
package import BINNode

extension GossipEvent {
    package var report: EventReport {
        switch self {
        case .joined: return EventReport("has the state of the cluster", "joined", [])
        case .memberUp(let node): return EventReport("node \(node) is up", "member_up", node: node)
        case .memberSuspected(let node):
            return EventReport("node \(node) does not answer and may be down", "member_suspected", node: node)
        case .memberDown(let node): return EventReport("node \(node) is down", "member_down", node: node)
        case .memberLeft(let node): return EventReport("node \(node) left", "member_left", node: node)
        case .memberForgotten(let node):
            return EventReport("node \(node) is forgotten", "member_forgotten", node: node)
        case .stateChanged(let node, let keys):
            let names = keys.map { String(decoding: $0, as: UTF8.self) }.joined(separator: ", ")
            return EventReport(
                "node \(node) changed \(names)", "state_changed",
                [("node", .of(node)), ("keys", .array(keys.map { .of(bytes: $0) }))])
        case .identityConflict:
            return EventReport("another node seems to have this node's id", "identity_conflict", [])
        case .acquired(let flag, let fence):
            return EventReport(
                "this node owns \(flag), fencing number \(fence)", "acquired",
                [("flag", .of(bytes: flag.bytes)), ("fence", .string("\(fence)"))])
        case .lost(let flag, let reason):
            let (sentence, word, node) = reason.report
            return EventReport(
                "this node lost \(flag): \(sentence)", "lost",
                [("flag", .of(bytes: flag.bytes)), ("reason", .string(word))] + (node.map { [("node", .of($0))] } ?? [])
            )
        case .refused(let refusal):
            return EventReport("refused a packet: \(refusal.sentence)", "refused", [("reason", .string("\(refusal)"))])
        }
    }
}

extension GossipRefusal {
    fileprivate var sentence: String {
        switch self {
        case .malformed: "it is malformed"
        case .misrouted: "it is for another cluster or node"
        case .wrongAddress: "it does not come from the address of its sender"
        case .implausible: "it contains an impossible value"
        case .tooManyMembers: "there is no room for another member"
        case .unreadable: "it is not encrypted with a key of this node"
        case .replayed: "it was received before"
        case .wrongClock: "the clock of its sender differs by more than five minutes"
        case .wrongCertificate: "the connection has no certificate that names its sender"
        }
    }
}

extension FlagLossReason {
    fileprivate var report: (sentence: String, word: String, node: Int32?) {
        switch self {
        case .outranked(let node): ("node \(node) has a higher fencing number", "outranked", node)
        case .handedBack: ("handed back to a preferred node", "handed_back", nil)
        case .handedOver: ("handed over", "handed_over", nil)
        case .leaseExpired: ("no majority agreed in time", "lease_expired", nil)
        case .leaving: ("this node leaves", "leaving", nil)
        case .clockCorrected: ("the clock of this node was wrong", "clock_corrected", nil)
        }
    }
}

extension GossipStateChange {
    package var report: EventReport {
        let text = value.map { "= \(String(decoding: $0, as: UTF8.self))" } ?? "is deleted"
        return EventReport(
            "node \(node): \(String(decoding: key, as: UTF8.self)) \(text)", "state",
            [("node", .of(node)), ("key", .of(bytes: key)), ("value", value.map { .of(bytes: $0) } ?? .null)])
    }
}
