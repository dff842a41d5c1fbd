import BINGossip

/// A mistake of the operator that the gossip between the agents shows. Its description is a sentence.
enum GossipMistake: CaseIterable, Sendable, CustomStringConvertible {
    case wrongKey, wrongClock, sameID

    init?(_ event: GossipEvent) {
        switch event {
        case .refused(.unreadable): self = .wrongKey
        case .refused(.wrongClock): self = .wrongClock
        case .identityConflict: self = .sameID
        default: return nil
        }
    }

    var description: String {
        switch self {
        case .wrongKey: "a packet cannot be decrypted: each agent needs the same key file"
        case .wrongClock: "the clock of another agent differs by more than five minutes, so it is not heard"
        case .sameID: "another agent has the node id of this one: run one agent beside each server"
        }
    }
}
