package import BINCluster
package import BINFormats

/// An event as the commands print it: as a sentence for people, or as a JSON object for programs.
package struct EventReport: Sendable {
    package var sentence: String
    /// The name of the event in the JSON object.
    package var name: String
    /// The other entries of the JSON object.
    package var values: [(name: String, value: JSONValue)]

    package init(_ sentence: String, _ name: String, _ values: [(name: String, value: JSONValue)]) {
        self.sentence = sentence
        self.name = name
        self.values = values
    }

    init(_ sentence: String, _ name: String, node: Int32) { self.init(sentence, name, [("node", .of(node))]) }

    /// Reports a management command that another node asked this node to run.
    package init(command: String, _ parameters: [[UInt8]], from node: Int32) {
        let parameters = parameters.map { String(decoding: $0, as: UTF8.self) }
        self.init(
            "node \(node) requests the command \(([command] + parameters).joined(separator: " "))", "command",
            [
                ("node", .of(node)), ("command", .string(command)),
                ("parameters", .array(parameters.map { .string($0) })),
            ])
    }
}

extension ClusterEvent {
    /// The report of this event; nil if the event is not printed.
    package var report: EventReport? {
        switch self {
        case .nodeUp(let node): return EventReport("node \(node) is up", "node_up", node: node)
        case .nodeDown(let node): return EventReport("node \(node) is down", "node_down", node: node)
        case .nodeAdded(let node): return EventReport("node \(node) was added", "node_added", node: node)
        case .nodeRemoved(let node): return EventReport("node \(node) was removed", "node_removed", node: node)
        case .linkChanged(let node, let state):
            return EventReport(
                "link to node \(node): \(state.words)", "link",
                [("node", .of(node)), ("state", .string(state.rawValue))])
        case .ignored(let node):
            return EventReport(
                "node \(node) ignores this node: another node may have our id, or node \(node) may not know our address",
                "ignored", node: node)
        case .capabilityChanged(let node, let name, let isSynced):
            return EventReport(
                "node \(node) has \(name)" + (isSynced ? "" : ", not synced"), "capability",
                [("node", .of(node)), ("capability", .string("\(name)")), ("synced", .bool(isSynced))])
        case .pong, .linkedBack: return nil
        case .sync(let capability, let step):
            var report = step.report
            report.sentence = "\(capability): \(report.sentence)"
            report.values.insert(("capability", .string("\(capability)")), at: 0)
            return report
        case .tag(let name, let fate):
            let (sentence, word, node) = fate.report
            return EventReport(
                "sharing tag \(name): \(sentence)", "tag",
                [("tag", .string("\(name)")), ("fate", .string(word))] + (node.map { [("node", .of($0))] } ?? []))
        case .message(let message):
            let text = String(decoding: message.message, as: UTF8.self)
            let tag = String(decoding: message.tag, as: UTF8.self)
            return EventReport(
                "\(message.isRequest ? "request" : "reply") from node \(message.source): \(text) (tag \(tag))",
                "message",
                [
                    ("node", .of(message.source)), ("request", .bool(message.isRequest)), ("tag", .string(tag)),
                    ("message", .string(text)),
                ])
        case .removed(let node):
            return EventReport("node \(node) removed this node from the cluster", "removed", node: node)
        case .refused(let refusal): return refusal.report
        }
    }
}

extension LinkState {
    fileprivate var words: String {
        switch self {
        case .up: "up"
        case .down: "down"
        case .restartPinging: "not checked yet"
        case .restarted: "waiting for the first answer"
        case .retrying: "an answer is overdue"
        case .retrySendFail: "a PING could not be sent"
        }
    }
}

extension Refusal {
    fileprivate var report: EventReport {
        var sentence = "refused a packet"
        var values: [(name: String, value: JSONValue)] = [("reason", .string(reason.rawValue))]
        func add(_ words: String, _ name: String, _ value: JSONValue) {
            sentence += words
            values.append((name, value))
        }
        if node > 0 { add(" of node \(node)", "node", .of(node)) }
        if let address { add(" from \(address)", "address", .string("\(address)")) }
        sentence += ": \(reason.words)"
        if let wire { add(": \(wire)", "detail", .string("\(wire)")) }
        if unreported > 0 { add("; \(unreported) more were refused", "unreported", .of(unreported)) }
        return EventReport(sentence, "refused", values)
    }
}

extension Refusal.Reason {
    fileprivate var words: String {
        switch self {
        case .malformed: "it is malformed"
        case .wrongFraming: "its framing belongs to other releases"
        case .wrongCluster: "it belongs to another cluster"
        case .badID: "it contains a node id below 1"
        case .ownID: "it has the id of this node"
        case .unknownNode: "the node is unknown"
        case .disabledNode: "the node is disabled"
        case .silentNode: "the node was silent for too long"
        case .selfDisabled: "this node is disabled"
        case .wrongAddress: "the node has another address"
        case .wrongCertificate: "the certificate of the connection names other nodes"
        case .unknownType: "the release has no such message"
        case .disabledCapability: "its capability is disabled"
        case .staleUpdate: "it is outdated"
        case .badPath: "its path is impossible"
        case .namesUnknownNode: "it refers to an unknown node"
        case .tooManyNodes: "there is no room for another node"
        case .badURL: "it contains an invalid node address"
        case .notPermitted: "this node does not permit it"
        case .noBridge: "no bridge is configured for it"
        case .rateLimited: "the node sends too many of them"
        case .unexpectedSync: "this node did not request its data"
        case .syncVersion: "its data have the format of another release"
        case .noDonor: "this node cannot serve the requested data"
        case .syncRunning: "the requested data are already being sent"
        case .tooManyTags: "there is no room for another sharing tag"
        case .badName: "a name in it is empty or too long"
        case .tooManyCapabilities: "there is no room for another capability"
        case .heldTooMuch: "too many packets wait for the end of a sync"
        case .notRelayed: "it is for another node, and this node does not relay packets"
        case .noRoute: "it is for a node that cannot be reached"
        case .relayedBefore: "it was relayed before"
        case .tooLong: "it is too long for its receiver"
        }
    }
}

extension SyncFailure {
    fileprivate var words: String {
        switch self {
        case .timeout: "no data arrived in time"
        case .incomplete: "some records are missing"
        case .donorLost: "the node cannot be reached any more, or has restarted"
        case .heldTooMuch: "too many changes arrived meanwhile"
        case .refused: "the data cannot be applied"
        }
    }
}

extension SyncStep {
    /// The report of this step of a sync. The caller adds the name of the capability.
    fileprivate var report: EventReport {
        switch self {
        case .waiting: return EventReport("waiting for a node that can send the data", "sync_waiting", [])
        case .requested(let node):
            return EventReport("data requested from node \(node)", "sync_requested", node: node)
        case .began(let node): return EventReport("node \(node) sends its data", "sync_started", node: node)
        case .progressed(let node, let chunks):
            return EventReport(
                "\(chunks) records received from node \(node)", "sync_progress",
                [("node", .of(node)), ("chunks", .of(chunks))])
        case .finished(let node, let chunks):
            return EventReport(
                node.map { "synced, \(chunks) records from node \($0)" } ?? "synced, as the first node of the cluster",
                "synced", [("node", node.map { .of($0) } ?? .null), ("chunks", .of(chunks))])
        case .failed(let node, let failure):
            return EventReport(
                "the sync from node \(node) failed: \(failure.words)", "sync_failed",
                [("node", .of(node)), ("reason", .string(failure.rawValue))])
        case .served(let node, let chunks):
            return EventReport(
                "\(chunks) records sent to node \(node)", "sync_served", [("node", .of(node)), ("chunks", .of(chunks))])
        }
    }
}

extension TagFate {
    fileprivate var report: (sentence: String, word: String, node: Int32?) {
        switch self {
        case .taken: ("active here", "taken", nil)
        case .announced(let node): ("active on node \(node)", "announced", node)
        case .moved(let node): ("moved to node \(node)", "moved", node)
        case .doubled(let node): ("active on node \(node) and here", "doubled", node)
        case .kept(let node): ("activated on node \(node) at the same time; it stays active here", "kept", node)
        case .unconfirmed(let node): ("node \(node) has not confirmed that it is active here", "unconfirmed", node)
        }
    }
}
