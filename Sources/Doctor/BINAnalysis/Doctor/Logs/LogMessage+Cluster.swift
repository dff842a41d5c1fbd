// The messages about members, links and syncs. No phone can put text into a message of clusterer.

extension LogMessage {
    /// The functions with which modules send their changes.
    static let senders = """
        usrloc:replicate_* dialog:*replicate_* dialog:bin_push_dlg b2b_entities:replicate_* cachedb_local:replicate_*
        ratelimit:rl_replicate* drouting:replicate_* dispatcher:replicate_* load_balancer:replicate_* tm:tm_replicate_*
        presence:cluster_* pua:*cluster* clusterer:cluster_*
        """

    static let routine: [LogMessage] = [
        Self(
            "clusterer:*", "*received all sync packets for capability '%'|*received all sync packets", nil, .notice,
            ends: [.sync], "The server has got all data of a capability from a donor."),
        Self(
            "clusterer:*", "*sent all sync packets*to node #", nil, .notice,
            "The server has sent all data of a capability to NODE."),
        Self(
            "clusterer:*", "*sent sync request*to node #", nil, .notice,
            "The server has asked NODE for all data of a capability."),
        Self(
            "clusterer:*", "*received sync request*from node #", nil, .notice,
            "NODE has asked the server for all data of a capability."),
        Self(
            "clusterer:*", "*sync request*no donor available", nil, .notice,
            "The server waits for a node with complete data, as it does after each start."),
        Self(
            "clusterer:*", "node timeout passed*node [#]", nil, .notice,
            "After node_timeout, the server tries its link to NODE again."),
        Self(
            "clusterer:*", "set state: enabled for local|set state: enabled for current", nil, .notice,
            ends: [.disabled], "The server was enabled in its cluster."),
        Self(
            "clusterer:mod_init", "clusterer module - init", nil, .notice, ends: [.flapping],
            "The server is starting."),
        Self(
            "core:daemonize", "pre-daemon process exiting with 0", nil, .notice, ends: [.start],
            "The server has started."),
        Self(
            "core:handle_sigs", "child process * exited by a signal 15$|child process * exited by a signal 2$", nil,
            .notice, "A process of the server was told to stop."),
        Self(
            "drouting:* dispatcher:* load_balancer:*", "failed to process sync chunk", nil, .notice,
            "A sync has named a gateway whose state was equal, or that the server lacks."),
        Self(
            "usrloc:store_deserialize", "", nil, .notice,
            "A contact has come without further values. Healthy servers log this, too."),
        Self(
            "usrloc:receive_ucontact_*", "failed to fetch local urecord|contact '*' not found, inserting", nil, .notice,
            "Another node has changed a phone that the server did not have. The server now has the newer state."),
        Self(
            "core:set_open_fds_limit core:set_core_dump",
            "maximum number of file descriptors increased|core limits increased only", nil, .notice,
            "The server has raised a limit of its processes as far as the host allows."),
    ]

    static let members: [LogMessage] = [
        Self(
            "clusterer:*", "set state: enabled for node: #", nil, .notice, ends: [.disabled],
            "The server has enabled NODE in its list."),
        Self(
            "clusterer:*", "set state: disabled for node: #", .muteNode, .warning, topic: .disabled,
            "NODE was disabled on the server, which ignores it since.", effect: apart,
            next: "Unless that is planned, enable it with clusterer_set_status (clusterer:set_status from 4.0 on) and "
                + "its node_id. Both have missed the changes in between: " + diff),
        Self(
            "clusterer:* " + senders,
            "current node disabled|local node disabled|current node is disabled|set state: disabled for local"
                + "|set state: disabled for current", .muteNode, .critical, topic: .disabled,
            "The server is disabled in its cluster. It drops the packets of other nodes, and sends none.",
            effect: apart,
            next: "Enable it with clusterer_set_status (clusterer:set_status from 4.0 on), and set the state of its "
                + "row to 1. It has missed the changes in between: " + diff),
        Self(
            "clusterer:*", "*unknown source, addr: %$", .twoAddresses, .critical,
            "A node sends from an address that the server does not list{: DETAIL}.", effect: apart,
            next: "Put that address into the URL of the node, or remove the NAT between them."),
        Self(
            "clusterer:*", "*unknown source id [#]", .halfConfiguredNode, .critical, topic: .link,
            "The server ignores NODE, which it does not know.", effect: apart,
            next: "Add the node to the table clusterer or to neighbor_node_info, and reload. "
                + "A reload restarts all links, and loses the changes of that moment."),
        Self(
            "clusterer:*", "*unknown destination id [#]", .halfConfiguredNode, .warning,
            "The server has got a packet for NODE, which it does not know.", effect: lost,
            next: "Compare the lists of nodes, and the URL that the sender has for it."),
        Self(
            "clusterer:*", "unknown*id [#] in * update|*update about unknown node id [#]", .halfConfiguredNode,
            .warning, topic: .link, "Other nodes know NODE, which the server does not list.",
            effect: "None if that is a tool. Otherwise the server does not replicate with it.",
            next: "Compare the lists of nodes."),
        Self(
            "clusterer:*", "node id [#] not found|unknown node id [#]", .halfConfiguredNode, .warning,
            "A command, a reply or the script names NODE, which the server does not list.",
            effect: "That packet or command is dropped.", next: "Correct the id, or compare the lists of nodes."),
        Self(
            "clusterer:*", "*same node id as this instance|*same node id as current instance", .duplicateNodeID,
            .critical, "The server has got a packet with its own node id.", effect: apart,
            next: "Give each server its own my_node_id, and check that no other row has the server's URL."),
        Self(
            "clusterer:*", "*from unknown cluster*[%]|*from unknown cluster", .wrongClusterID, .critical,
            "A node sends packets of a cluster that the server is not in{: DETAIL}.", effect: apart, next: compare),
        Self(
            "clusterer:*", "*does not belong to any cluster", .halfConfiguredNode, .critical,
            "The table clusterer has no enabled row with the server's id.", effect: apart,
            next: "Add the row, or correct my_node_id."),
        Self(
            "clusterer:*", "unknown cluster|cluster id*not found$|cluster id*not found!|bad cluster id",
            .wrongClusterID, .warning,
            "A module, a command or the script names a cluster that the server is not in.",
            effect: "Nothing is sent to that cluster.",
            next: "Compare that id with my_node_info, or with the server's rows in the table clusterer."),
        Self(
            "clusterer:*", "*required by tag <%> not found|*required by tag*not found", .wrongSetting, .warning,
            "The sharing tag {DETAIL }names a cluster that the server is not in, and is dropped.",
            effect: "The work of that tag is not done.", next: "Correct the number after the slash in sharing_tag."),
        Self(
            "clusterer:*", "cannot set tag * to backup", .wrongSetting, .warning,
            "The script tries to make a sharing tag backup, which the server does not allow.",
            effect: "The tag stays active.", next: "Activate the tag on the other node instead."),
        Self(
            "clusterer:*", "*capability: % not found in cluster info|capability: % from sync packet, not found",
            .capabilityMissing, .critical, "Other nodes send data that the server does not replicate{: DETAIL}.",
            effect: "The server drops them.", next: compare),
        Self(
            "clusterer:*", "*not appear to have capability: %|*sync*for unknown capability: %", .capabilityMissing,
            .warning, "A sync was requested for data that one of the two nodes does not replicate{: DETAIL}.",
            effect: "That sync does not happen.", next: compare),
        Self(
            "clusterer:*", "*cannot resolve*host: %", .wrongURL, .critical,
            "The server cannot resolve the name {DETAIL }in the URL of a node.",
            effect: "It has no link to that node. Some releases crash, or do not start.",
            next: "Correct the name or its DNS record, or put an address into the URL."),
        Self(
            "clusterer:*", "cluster shutdown", .lostUpdates, .notice,
            "A module had a change to send while the server was stopping.", effect: "The other nodes lack that change.",
            next: diff),
    ]

    static let links: [LogMessage] = [
        Self(
            "clusterer:*", "*node [#] is possibly down", .flappingNode, .warning, topic: .flapping, threshold: 3,
            "NODE answers PINGs too late again and again.",
            effect: "Changes are not sent to a node while its link is in doubt.",
            next: "Look for lost packets and for late timers on both nodes, and raise ping_timeout. "
                + "Single late answers are harmless."),
        Self(
            "clusterer:*", "*node [#] is up", .flappingNode, .warning, topic: .flapping, ends: [.link, .start],
            threshold: 5,
            "The link to NODE comes up again and again.", effect: lost,
            next: "Look for restarts of that node, for lost packets and for late timers, and raise ping_timeout."),
        Self(
            "clusterer:*", "ping reply not received, node [#] is down|*node [#] is down", .missingLink, .critical,
            topic: .link,
            "NODE has not answered the PINGs of the server.", effect: apart, next: look),
        Self(
            "clusterer:*", "*failed to send ping*node [#]", .failedConnection, .critical, topic: .link, part: .link,
            "The server could not connect to NODE.", effect: apart, next: look),
        Self(
            "clusterer:*", "*failed to reply to ping*[#]", .failedConnection, .critical, topic: .link, part: .link,
            "NODE reaches the server, but the server could not connect back.", effect: apart,
            next: "Check the URL of that node, and the firewall in that direction."),
        Self(
            "clusterer:*",
            "msg_send() to node [#]|failed to send * to node [#]|failed to flood * to node [#]"
                + "|failed to send message about tag * to node: #", .failedConnection, .warning, topic: .link,
            after: memoryTopics, part: .link, "The server could not send a packet to NODE.", effect: lost, next: look),
        Self(
            "clusterer:*", "failed to route message*destination id [#]", .missingLink, .warning, topic: .link,
            "The server could not pass a packet on to NODE.", effect: lost, next: look),
        Self(
            "clusterer:*", "*destination id [#] but rerouting disabled", .missingLink, .warning,
            "Another node has no link to NODE, and the server may not pass its packets on.", effect: lost,
            next: "Repair that link, or set enable_rerouting alike on all nodes."),
        Self(
            "clusterer:*", "too many hops for message with source [#]", .missingLink, .notice,
            "A packet of NODE has passed too many nodes, and is dropped.",
            effect: "None while a node joins. At other times, the nodes disagree about their links.",
            next: "'opensips-bin topology' shows the links that each node knows."),
        Self(
            "proto_bin*:* core:call_callbacks", "invalid packet marker|invalid bin packet|bin packet size * exceeds",
            .replicationError, .warning, part: .link,
            "Bytes that are not BIN have reached the BIN port: a stranger has connected, or a node uses bins: for it.",
            effect: "None, unless that was a node.",
            next: "Compare the transport in the URLs, and close the port to others."),
        Self(
            "proto_bin*:*", "made * read attempts but message is not complete", .syncOverrun, .critical, part: .link,
            "A packet came in too many pieces, so the server closed the connection.",
            effect: "A sync that is cut off leaves the server without some data.",
            next: "Raise bin_max_msg_chunks of proto_bin. " + restartCost),
        Self(
            senders,
            "all destinations in cluster|all nodes down|all nodes are disabled|destination down|cluster * not reachable",
            .missingLink, .critical, topic: .link, "The server had a change to send, but no link was up.",
            effect: lost,
            next: look),
        Self(
            "core:bin_extend core:bin_realloc", "cannot make the buffer bigger", .lostUpdates, .warning,
            topic: .record,
            "A record is too large for one packet of BIN.", effect: "The other nodes do not get it.",
            next: "Keep less in the values of that call, phone or key."),
        Self(
            senders,
            "error sending in cluster|error sending |failed to replicate|replicate * failed|# node is disabled in cluster",
            .lostUpdates, .warning, topic: .link, after: memoryTopics.union([.disabled, .record]),
            "A change did not reach all nodes.", effect: lost, next: look + " " + diff),
    ]

    static let syncs: [LogMessage] = [
        Self(
            "clusterer:*", "no seed node defined", .noSeed, .notice, topic: .sync,
            "At its start, the server knew no seed.",
            effect: "None if another node is one. Otherwise no node ever gets a sync.",
            next: "Check that one node has the flag seed."),
        Self(
            "clusterer:*", "*no donor found", .emptySeed, .notice, topic: .sync,
            "The server is a seed. It found no donor in time, and calls its own data complete.",
            effect:
                "None at the start of a whole cluster. Otherwise it lacks the phones and calls from before its start.",
            next: "If other nodes were running, sync it, and raise seed_fallback_interval. " + syncCost),
        Self(
            "clusterer:*", "sync timeout for capability [%]|sync timeout for capability", .notSynced, .critical,
            topic: .sync,
            "A sync {of DETAIL }has not ended within sync_timeout.", effect: "The server lacks a part of these data.",
            next: "Raise sync_timeout, and sync again. If nothing arrives, look for a low MTU. " + syncCost),
        Self(
            "clusterer:* " + receivers, "discarding sync packet version", .incompatibleReleases, .critical,
            topic: .layout,
            "The donor has sent its data in the layout of another release.", effect: "The server lacks these data.",
            next: releases),
        Self(
            "clusterer:*", "*sync chunk", .incompatibleReleases, .critical, topic: .layout,
            after: memoryTopics.union([.socket, .record]), "The server could not read a record of a sync.",
            effect: "It lacks the rest of that packet.", next: releases),
        Self(
            "clusterer:* *:*cluster_event* *:*cluster_sync *:*init_cluster* *:mod_init presence:*cluster*",
            "failed to * sync * node: #|failed to send sync request tonode: #|failed to send sync|sync request failed"
                + "|cachedb sync request failed|failed to dispatch sync",
            .notSynced, .warning, topic: .sync, after: memoryTopics.union([.link, .disabled]),
            "The server could not send a sync, or the request for one, to NODE.",
            effect: "A node lacks data from before its start.", next: look),
    ]
}
