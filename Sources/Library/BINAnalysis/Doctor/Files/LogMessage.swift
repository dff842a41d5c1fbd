import BINWire
import ServerFacts

/// A kind of message about replication in the log of a server, and what it means.
package struct LogMessage: Sendable {
    /// The trouble that a later message ends.
    enum Topic: Sendable { case link, sync }

    /// Parts that the line must have, in any case.
    let marks: [SearchedText]
    /// The name of the rule that explains the cause; nil if the message is no fault.
    package let rule: String?
    let severity: Finding.Severity
    /// The event as a sentence. `NODE` stands for the node that the line names.
    private let meaning: String
    package let nextStep: String
    let effect: String
    /// The text before the id of a node.
    private let nodeMark: String?
    let topic: Topic?

    private init(
        _ marks: [String], node: String? = nil, _ rule: String?, _ severity: Finding.Severity, _ topic: Topic?,
        _ meaning: String, effect: String = "", next: String = "Nothing is to be done."
    ) {
        (self.marks, nodeMark, self.rule, self.severity) = (marks.compactMap(SearchedText.init), node, rule, severity)
        (self.topic, self.meaning, self.effect, nextStep) = (topic, meaning, effect, next)
    }

    /// Returns the index in ``all`` of the message in a line.
    static func index(for line: [UInt8]) -> Int? {
        all.firstIndex { $0.marks.allSatisfy { $0.isFound(in: line.span.bytes) } }
    }

    /// Returns the message in a line, and its meaning as a sentence; nil if the line is not about replication.
    package static func explaining(_ line: String) -> (message: LogMessage, meaning: String)? {
        let line = line.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return index(for: Array(line.utf8)).map {
            (
                all[$0],
                [all[$0].meaning(for: all[$0].node(in: line)), all[$0].effect].filter { !$0.isEmpty }.joined(
                    separator: " ")
            )
        }
    }

    func node(in line: String) -> Int32? {
        let line = line.lowercased()
        return nodeMark.flatMap { mark in
            line.ranges(of: mark).reversed().lazy.compactMap {
                Int32(line[$0.upperBound...].drop(while: " [:".contains).prefix(while: \.isNumber))
            }.first
        }
    }

    func meaning(for node: Int32?) -> String {
        meaning.replacing("NODE", with: node.map { "node \($0)" } ?? "another node").capitalizedFirst
    }

    /// The first one that fits a line counts.
    static let all: [LogMessage] = [routine, members, links, syncs, records, starts, connections, others].flatMap(
        \.self)

    private static let lost = "Changes from that time may be missing on one side."
    private static let apart = ObservedCluster.linkEffect
    private static let look = "Run 'opensips-bin doctor' on that server: it shows whether this lasts, and why."
    private static let compare = "Give the configuration files of the nodes to 'opensips-bin doctor'."
    private static let releases = "Compare the releases with 'opensips-bin compat'."

    private static let routine: [LogMessage] = [
        Self(["node [", "] is up"], node: "node", nil, .notice, .link, "The link to NODE has come up."),
        Self(
            ["received all sync packets"], nil, .notice, .sync,
            "The server has got all data of a capability from a donor."),
        Self(
            ["sent all sync packets"], node: "to node", nil, .notice, nil,
            "The server has sent all data of a capability to NODE."),
        Self(
            ["sent sync request"], node: "to node", nil, .notice, nil,
            "The server has asked NODE for all data of a capability."),
        Self(
            ["received sync request"], node: "from node", nil, .notice, nil,
            "NODE has asked the server for all data of a capability."),
        Self(
            ["sync request", "no donor available"], nil, .notice, nil,
            "The server waits for a node with complete data, as it does after each start."),
        Self(
            ["node timeout passed"], node: "node", nil, .notice, nil,
            "After node_timeout, the server tries its link to NODE again."),
        Self(
            ["possibly down"], node: "node", nil, .notice, nil,
            "One PING to NODE was not answered in time, and the server repeats it."),
        Self(
            ["failed to process sync chunk"], nil, .notice, nil,
            "A sync has named a gateway whose state was equal, or that the server lacks."),
        Self(
            ["usrloc", "store_deserialize"], nil, .notice, nil,
            "A contact has come without further values. Healthy servers log this, too."),
    ]

    private static let links: [LogMessage] = [
        Self(
            ["node [", "] is down"], node: "node", "missing-link", .critical, .link,
            "NODE has not answered the PINGs of the server.", effect: apart, next: look),
        Self(
            ["failed to send ping"], node: "node", "failed-connection", .critical, .link,
            "The server could not connect to NODE.", effect: apart, next: look),
        Self(
            ["failed to reply to ping"], node: "node", "failed-connection", .critical, .link,
            "NODE reaches the server, but the server could not connect back.", effect: apart,
            next: "Check the URL of that node, and the firewall in that direction."),
        Self(
            ["msg_send() to node"], node: "node", "failed-connection", .warning, .link,
            "The server could not send a packet to NODE.", effect: lost, next: look),
        Self(
            ["clusterer", "failed to send", "node"], node: "node", "failed-connection", .warning, .link,
            "The server could not send a packet to NODE.", effect: lost, next: look),
        Self(
            ["proto_bin", "connect failed"], "failed-connection", .warning, .link,
            "A connection to another node failed. The line before has its address.", effect: lost, next: look),
        Self(
            ["proto_bin", "failed to send"], "failed-connection", .warning, .link,
            "A connection to another node broke.", effect: lost, next: look),
        Self(
            ["max async postponed chunks"], "stalled-link", .critical, nil,
            "The server has closed a connection whose peer did not read. If it is a node, its link had stalled.",
            effect: lost,
            next: "Look for a cut or an overloaded node. For a large sync, raise bin_async_max_postponed_chunks."),
        Self(
            ["all destinations in cluster"], "missing-link", .critical, .link,
            "The server had a change to send, but no link was up.", effect: lost, next: look),
        Self(
            ["error sending", "cluster"], "lost-updates", .warning, .link, "A change did not reach all nodes.",
            effect: lost, next: "'opensips-bin diff' shows what differs now."),
        Self(
            ["failed to route message"], node: "destination id", "missing-link", .warning, .link,
            "The server could not pass a packet on to NODE.", effect: lost, next: look),
        Self(
            ["rerouting disabled"], node: "destination id", "missing-link", .warning, nil,
            "Another node has no link to NODE, and the server may not pass its packets on.", effect: lost,
            next: "Repair that link, or set enable_rerouting alike on all nodes."),
        Self(
            ["invalid packet marker"], "replication-error", .warning, nil,
            "Something that is not a node has connected to the BIN port, or a node uses bins: for it.",
            effect: "None, unless that was a node.",
            next: "Compare the transport in the URLs, and close the port to others."),
        Self(
            ["read attempts", "not complete"], "sync-overrun", .critical, nil,
            "A packet came in too many pieces, so the server closed the connection.",
            effect: "A sync that is cut off leaves the server without some data.",
            next: "Raise bin_max_msg_chunks of proto_bin, and sync again."),
    ]

    private static let members: [LogMessage] = [
        Self(
            ["non-local socket", "for this node"], "wrong-setting", .critical, nil,
            "The server has no socket at its own URL.", effect: "It does not start.",
            next: "Compare the line socket=bin: with my_node_info, or with its row in the table clusterer."),
        Self(
            ["location_cluster"], "wrong-setting", .critical, nil,
            "The parameter location_cluster does not fit the mode of usrloc.", effect: "The server does not start.",
            next: "Set it in each mode that shares phones, and in no other."),
        Self(
            ["unknown source, addr"], "two-addresses", .critical, nil,
            "A node sends from an address that the server does not list.", effect: apart,
            next: "Put that address into the URL of the node, or remove the NAT between them."),
        Self(
            ["unknown source id"], node: "source id", "half-configured-node", .critical, .link,
            "The server ignores NODE, which it does not know.", effect: apart,
            next: "Add the node to the table clusterer or to neighbor_node_info, and reload."),
        Self(
            ["unknown destination id"], node: "destination id", "half-configured-node", .warning, nil,
            "The server has got a packet for NODE, which it does not know.", effect: lost,
            next: "Compare the lists of nodes, and the URL that the sender has for it."),
        Self(
            ["unknown", " id [", "update"], node: " id", "half-configured-node", .warning, nil,
            "Other nodes know a node that the server does not list.",
            effect: "None if that is a tool. Otherwise the server does not replicate with it.",
            next: "Compare the lists of nodes."),
        Self(
            ["same node id as this instance"], "duplicate-node-id", .critical, nil,
            "The server has got a packet with its own node id.", effect: apart,
            next: "Give each server its own my_node_id, and check that no other row has the server's URL."),
        Self(
            ["from unknown cluster"], "wrong-cluster-id", .critical, nil,
            "A node sends packets of a cluster that the server is not in.", effect: apart, next: compare),
        Self(
            ["does not belong to any cluster"], "half-configured-node", .critical, nil,
            "The table clusterer has no enabled row with the server's id.", effect: apart,
            next: "Add the row, or correct my_node_id."),
        Self(
            ["cluster id", "is not defined"], "wrong-cluster-id", .critical, nil,
            "A module names a cluster that the server is not in.", effect: "The server does not start.",
            next: "Give the module the cluster id of clusterer."),
        Self(
            ["required by tag", "not found"], "wrong-setting", .warning, nil,
            "A sharing tag names a cluster that the server is not in, and is dropped.",
            effect: "The work of that tag is not done.", next: "Correct the number after the slash in sharing_tag."),
        Self(
            ["current node disabled"], "mute-node", .critical, nil,
            "The server is disabled in its cluster, and drops all packets.", effect: apart,
            next: "Enable it with clusterer_set_status, and sync."),
        Self(
            ["capability", "not found in cluster info"], "capability-missing", .critical, nil,
            "Other nodes send data that the server does not replicate.", effect: "The server drops them.", next: compare
        ),
        Self(
            ["not appear to have capability"], "capability-missing", .warning, nil,
            "A node has asked for data that it has not announced.", effect: "It gets no sync.", next: compare),
    ]

    private static let syncs: [LogMessage] = [
        Self(
            ["no seed node defined"], "no-seed", .notice, .sync, "At its start, the server knew no seed.",
            effect: "None if another node is one. Otherwise no node ever gets a sync.",
            next: "Check that one node has the flag seed."),
        Self(
            ["no donor found in due time"], "empty-seed", .notice, .sync,
            "The server is a seed. It found no donor in time, and calls its own data complete.",
            effect:
                "None at the start of a whole cluster. Otherwise it lacks the phones and calls from before its start.",
            next: "If other nodes were running, sync it, and raise seed_fallback_interval."),
        Self(
            ["sync timeout for capability"], "not-synced", .critical, .sync,
            "A sync has not ended within sync_timeout.", effect: "The server lacks a part of these data.",
            next: "Raise sync_timeout, and sync again. If nothing arrives, look for a low MTU."),
        Self(
            ["discarding sync packet version"], "incompatible-releases", .critical, nil,
            "The donor has sent its data in the layout of another release.", effect: "The server lacks these data.",
            next: releases),
        Self(
            ["clusterer", "sync chunk"], "incompatible-releases", .critical, nil,
            "The server could not read a record of a sync.", effect: "It lacks the rest of that packet.", next: releases
        ),
        Self(
            ["failed to", " sync"], node: "node", "not-synced", .warning, .sync,
            "A sync could not be asked for, sent or read.", effect: "A node lacks data from before its start.",
            next: look),
    ]

    private static let records: [LogMessage] = [
        Self(
            ["discarding", "need version"], "incompatible-releases", .critical, nil,
            "A node sends records in the layout of another release.", effect: "The server drops them.", next: releases),
        Self(
            ["replicated dialog doesn't match"], "foreign-dialog-socket", .critical, nil,
            "A call of another node is on a socket that the server lacks.",
            effect: "The server refuses the call, and cannot take it over.",
            next: "Give the SIP socket the same tag on every node."),
        Self(
            ["replicated entity", "socket"], "foreign-dialog-socket", .critical, nil,
            "A B2BUA call of another node is on a socket that the server lacks.",
            effect: "The server cannot take it over.", next: "Give the SIP socket the same tag on every node."),
        Self(
            ["non-local socket"], "foreign-dialog-socket", .warning, nil,
            "A phone or call of another node is on a socket that the server lacks.",
            effect: "The server refuses such a call, and reaches such a phone from another address.",
            next: "Give the SIP socket the same tag on every node."),
        Self(
            ["domain", "is not local"], "different-settings", .critical, nil,
            "Another node saves phones in a table that the script of the server does not name.",
            effect: "The server drops these phones.", next: "Use the same table in save() on all nodes."),
        Self(
            ["del too old"], "replication-error", .notice, nil,
            "The removal of a contact has come after a newer REGISTER, and is ignored.",
            effect: "None: the newer state stays."),
        Self(
            ["duplicate dialog delete"], "replication-error", .notice, nil, "The end of a call has come twice.",
            effect: "None if that is rare. Otherwise several nodes end the same calls.",
            next: "Give calls a sharing tag."),
        Self(
            ["not replicating dlg", "bad state"], "replication-error", .notice, nil,
            "A call changed before its answer or after its end, when it is not replicated.", effect: "None."),
        Self(
            ["unknown profile"], node: "from node", "different-settings", .warning, nil,
            "NODE counts calls in a profile that the server lacks.", effect: "The server ignores these counts.",
            next: compare),
        Self(
            ["packet for a local profile"], "different-settings", .warning, nil,
            "Another node shares a profile that lacks /b on the server.", effect: "Limits do not count all calls.",
            next: compare),
        Self(
            ["does not have a value for this profile"], node: "node", "different-settings", .critical, nil,
            "A profile has values on the server, but not on NODE.", effect: "Such a count crashes the server.",
            next: compare),
        Self(
            ["an interface we don't know"], "wrong-setting", .critical, nil,
            "Another node has forwarded a SIP message for an anycast socket that the server lacks.",
            effect: "The message is lost, so its call fails.",
            next: "Write the anycast socket alike on all nodes, with the same tag."),
        Self(
            ["for a non-anycast interface"], "wrong-setting", .critical, nil,
            "The shared socket lacks the flag anycast on the server.",
            effect: "The server does not forward the messages of other nodes' calls.",
            next: "Add anycast to that socket."),
        Self(
            ["auto-cancel handling is disabled"], "different-settings", .warning, nil,
            "The nodes differ in cluster_auto_cancel of tm.", effect: "A CANCEL may not end its call.", next: compare),
        Self(
            ["cachedb_local", "collection", "not found"], "different-settings", .warning, nil,
            "Another node shares a collection that the server lacks.", effect: "The server drops its keys.",
            next: compare),
        Self(
            ["invalid", "binary packet"], node: "node", "incompatible-releases", .warning, nil,
            "NODE sends a kind of packet that the release of the server does not know.", effect: "The server drops it.",
            next: releases),
        Self(
            ["failed to process", "binary packet"], "replication-error", .warning, nil,
            "The server could not apply a change of another node. A line before mostly says why.",
            effect: "That phone or call differs between the nodes.", next: "'opensips-bin diff' shows what differs now."
        ),
        Self(
            ["replicate", "fail"], "lost-updates", .warning, .link, "A change could not be sent to the other nodes.",
            effect: lost, next: "'opensips-bin diff' shows what differs now."),
    ]

    private static let starts: [LogMessage] = Set(SharedData.all.map(\.module) + ["clusterer", "proto_bin"]).sorted()
        .map { module in
            Self(
                ["failed to initialize module \(module)"], "wrong-setting", .critical, nil,
                "The module \(module) has refused its settings.", effect: "The server does not start.",
                next: "The lines before say which one. " + compare)
        }

    private static let connections: [LogMessage] = [
        Self(
            ["[server=", ":5555]"], "failed-connection", .warning, .link,
            "A connection to the usual BIN port of another host failed.", effect: lost, next: look),
        Self(
            ["[server="], nil, .notice, nil, "A TCP connection to that address failed.",
            next: "This concerns replication only if that is the BIN port of a node."),
    ]

    private static let others: [LogMessage] =
        [["not enough free shm"], ["no more sh", "mem"], ["out of sh", "mem"]].map {
            Self(
                $0, "out-of-memory", .critical, nil, "The shared memory of the server was used up.",
                effect: "It drops the phones and calls that it is sent.",
                next: "Find what fills the memory, and restart the server with a larger -m.")
        }
        + [":clusterer:", ":proto_bin", "_repl", "receive_ucontact", "receive_urecord", ":bin_"].flatMap { place in
            ["ERROR:", "WARNING:", "CRITICAL:"].map { level in
                Self(
                    [level, place], node: "node", "replication-error", .warning, nil,
                    "The server has logged a further problem of replication.",
                    effect: "A change may be missing on a node.", next: look)
            }
        }
}
