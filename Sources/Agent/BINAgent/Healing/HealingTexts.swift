import AgentProtocol
package import BINHealing

// The typed reasons of healing in words.

extension HealingStatus.Obstacle {
    /// Returns a phrase after "because".
    /// - Parameter failures: the latest failed request for the log of each peer.
    func phrase(after failures: [Int32: PeerFailure]) -> String {
        switch self {
        case .full: "the servers have more records than its log can hold"
        case .deaf: "the agent gets no changes from its server"
        case .unloggedPeer(let node, let cause):
            "the changes of node \(node) are not logged: \(cause.phrase(after: failures[node]))"
        }
    }
}

extension LogFailure {
    fileprivate func phrase(after request: PeerFailure?) -> String {
        switch self {
        case .unanswered: "\(request ?? .notAskedYet)"
        case .late: "\(PeerFailure.late)"
        case .partlyRead: "this agent is still reading its log"
        case .unreadable: "its agent has sent a log that cannot be read"
        case .deaf: "its agent gets no changes from it"
        case .earlierAgent: "its agent is older than 1.0.0, so upgrade that one"
        case .otherRelease(let release): "it runs \(release), which cannot be healed"
        }
    }
}

extension HealingStatus.Doubt {
    fileprivate static let resuming = "'opensips-bin agent resume' lets it go on"

    /// A phrase after "because".
    var phrase: String {
        switch self {
        case .removalLimit(let kind, let share):
            "it has stopped rather than remove more than \(share) % of the \(kind)s; \(Self.resuming)"
        case .possibleFederation:
            "the server has a SIP address, and has sent no change of contacts yet: the contacts of a federation cannot be healed"
        case .unknownFlags: Restraint.unknownFlags.phrase
        case .unread: "the agent has not read its server since its start or a gap in a log"
        case .unsynced(let kind): "the server waits for a sync of its \(kind)s, so the agent cannot check them"
        case .unconfirmed(let kind):
            "for more than a minute, no sync has shown that the \(kind)s of the server are right"
        }
    }
}

extension HealingStatus {
    /// Why another server stays different, as a phrase after "because".
    var stopOfPeer: String? {
        stoppedPeer.map {
            "the agent of node \($0) has stopped at its limit of removals; on that host, \(Doubt.resuming)"
        }
    }
}

extension Justification {
    /// The name in JSON, and the node that it refers to.
    var parts: (name: String, node: Int32?) {
        switch self {
        case .held(let node): ("held", node)
        case .completeLogs: ("complete-logs", nil)
        case .loggedEnd: ("logged-end", nil)
        case .restore: ("restore", nil)
        case .order(let node): ("operator", node)
        case .missedPacket: ("missed-packet", nil)
        }
    }
}

extension Restraint {
    /// A phrase after "because".
    package var phrase: String {
        switch self {
        case .awaitsSnapshot: "an agent must first read its server"
        case .awaitsLog: "the record may have ended at a server whose log or records cannot be read"
        case .awaitsSync: "the server must first end its own sync"
        case .awaitsReplacement: "the newer contact of the phone cannot be written"
        case .awaitsRetry: "the server has not taken the repair, which is tried again soon"
        case .unknownFlags:
            "the server has not named its branch flags yet; 'flags' in the configuration file can list them"
        case .unlogged: "an agent does not log this kind of record; 'kinds' of 'heal' must name it on all hosts"
        case .ownerLacks: "the owner of the call's sharing tag lacks the call, and may have refused its BYE"
        case .noHolder: "no running server has the state in the log"
        case .mayHaveEnded: "another server lacks the record, and no log tells whether it has ended"
        case .timeout: "a server has removed the record while it was cut off, perhaps only because its pings failed"
        case .operatorChange: "the state has changed without a packet, as by a reload or a command on a backup"
        case .ambiguous: "a packet could hit another record, or replace a newer one"
        case .refused: "the server has not taken three repairs; its own log may say why"
        case .awaitsWitness: "another agent must first confirm that its server has this state"
        case .unknownOwner: "the server has not listed its sharing tags yet"
        case .alreadyEnded: "the server no longer has the call"
        case .serving: "this server serves the record, so no agent removes it here"
        case .contradicted:
            "the server that serves the record, or that has made the change, does not have this state now"
        case .failedProbe: "the gateway has failed the probes of another server, and may work from here"
        case .disabledLink: "the link between the servers is disabled, or was so at the time of the change"
        case .noWitness: "no server that would have to confirm this state can be asked"
        case .untagged: "the call has no sharing tag, so each active server may serve it"
        case .laterRefresh: "the phone has left at a server that did not know its latest registration"
        case .contactLimit: "the registrar may limit the contacts of the user, so a further one could lock a phone out"
        case .unreadable: "a part of the record cannot be read"
        case .removalLimit: "too many records would be removed; \(HealingStatus.Doubt.resuming)"
        }
    }
}
