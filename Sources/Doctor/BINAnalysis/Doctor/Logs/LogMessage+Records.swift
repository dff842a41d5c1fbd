// The messages about the records that modules replicate. They can quote a phone, so each pattern fixes their start.

extension LogMessage {
    /// The functions with which modules apply the changes of other nodes.
    static let receivers = """
        usrloc:receive_* dialog:dlg_replicated_* dialog:receive_* dialog:fetch_socket_info b2b_entities:receive_*
        b2b_entities:b2be_recv_bin_packets b2b_entities:fetch_socket_info b2b_logic:receive_entity_*
        b2b_logic:entity_event_received cachedb_local:cache_replicated_* cachedb_local:receive_* ratelimit:rl_rcv_bin
        presence:bin_packet_handler presence:handle_replicated_publish presence:handle_presentity_query tm:receive_tm_repl
        drouting:receive_dr_* drouting:dr_recv_* dispatcher:receive_ds_* load_balancer:receive_lb_* pua:bin_packet_handler
        """

    private static let tagSockets = "Give the SIP socket the same tag on every node, or the same floating address."

    static let records: [LogMessage] = [
        Self(
            receivers + " clusterer:*", "discarding *need ver|incompatible bin protocol version",
            .incompatibleReleases, .critical, topic: .layout,
            "A node sends records in the layout of another release.",
            effect: "The server drops them.", next: releases),
        Self(
            receivers + " clusterer:*",
            "invalid * binary packet*from node: #|invalid binary packet*from node: #|invalid * binary packet"
                + "|unknown binary packet * from node #|unknown clusterer message type",
            .incompatibleReleases, .warning, topic: .layout,
            "NODE sends a kind of packet that the release of the server does not know.", effect: "The server drops it.",
            next: releases),
        Self(
            "b2b_logic:receive_entity_*", "bad entity bridge no|bad tuple replication type", .incompatibleReleases,
            .critical, topic: .layout,
            "The server misreads the B2BUA calls of another node. Some releases of b2b_logic write a field that they "
                + "do not read, so this happens between equal releases, too.",
            effect: "Its copies lack a side of each call, so it cannot continue or end them after a takeover.",
            next: "Run the latest release of the branch on all nodes. " + restartCost),
        Self(
            "core:bin_pop_* core:bin_skip_* core:bin_remove_* " + receivers,
            "receive binary packet buffer overflow|buffer limit reached|binary packet underflow|attempt to pop data"
                + "|cannot pop |failed to pop data|malformed ",
            .incompatibleReleases, .warning, topic: .layout,
            "A packet of another node has fewer fields than the server expects.",
            effect: "The server drops that record, or misreads it.", next: releases),
        Self(
            "dialog:*", "replicated dialog doesn't match", .foreignDialogSocket, .critical, topic: .socket,
            "A call of another node is on a socket that the server lacks.",
            effect: "The server refuses the call, and cannot take it over.", next: tagSockets),
        Self(
            "b2b_entities:*", "replicated entity*socket", .foreignDialogSocket, .critical, topic: .socket,
            "A B2BUA call of another node is on a socket that the server lacks.",
            effect: "The server cannot take it over.", next: tagSockets),
        Self(
            receivers + " dialog:create_socket_info", "non-local socket <%>|non-local socket|bad socket <",
            .foreignDialogSocket, .warning, topic: .socket,
            "A phone or call of another node is on a socket that the server lacks{: DETAIL}.",
            effect: "The server refuses such a call, and reaches such a phone from another address.", next: tagSockets),
        Self(
            "usrloc:*", "domain '%' is not local", .differentSettings, .critical, topic: .record,
            "Another node saves phones in a table that the script of the server does not name{: DETAIL}.",
            effect: "The server drops these phones.", next: "Use the same table in save() on all nodes."),
        Self(
            "usrloc:receive_*", "the aor uri is missing", .replicationError, .notice, topic: .record,
            "Another node has registered a phone without a user name.", effect: "The server drops that phone.",
            next: "Refuse such a REGISTER in the script."),
        Self(
            "usrloc:receive_*", "contact '*del too old", .replicationError, .notice, topic: .record,
            "The removal of a contact has come after a newer REGISTER, and is ignored.",
            effect: "None: the newer state stays."),
        Self(
            "usrloc:receive_ucontact_delete", "contact '*' not found", .replicationError, .notice, topic: .record,
            "Another node has removed a contact that the server did not have.",
            effect: "None if that is rare, as when a contact expires on both. Otherwise the server misses changes.",
            next: diff),
        Self(
            "usrloc:receive_*", "differring rlabels|differring clabels",
            .replicationError, .warning, topic: .record,
            "Two nodes have given one phone different labels, as happens when it registers during a restart.",
            effect: "The ids of its contacts differ between the nodes, so a lookup by id can fail after a takeover.",
            next: "Later releases, such as 3.4.10, settle this by themselves. " + diff),
        Self(
            "dialog:*", "duplicate dialog delete", .replicationError, .notice, topic: .record,
            "The end of a call has come twice.",
            effect: "None if that is rare. Otherwise several nodes end the same calls.",
            next: "Give calls a sharing tag."),
        Self(
            "dialog:*", "not replicating dlg*bad state", .replicationError, .notice,
            "A call changed before its answer or after its end, when it is not replicated.", effect: "None."),
        Self(
            "dialog:*next_state_dlg", "bogus event", .sipError, .notice,
            "A SIP message did not fit the state of its call, as when a BYE overtakes the answer.",
            effect: "None if that is rare. Otherwise calls can stay until their timeout.",
            next: "If it is frequent, check that all messages of a call reach the same node, in their order."),
        Self(
            "mid_registrar:unregister_* mid_registrar:mid_reg_*_event",
            "'*' key not found, skipping de-register|failed to unregister contact", .serverError, .notice,
            topic: .record, after: [.address, .record],
            "The module mid_registrar could not remove an expired phone at the main registrar.",
            effect: "The phone stays registered there until it expires. None if the phone was saved with save().",
            next: "Save such phones with mid_registrar_save() on all nodes, and give them a sharing tag."),
        Self(
            "dialog:dlg_replicated_*", "failed to match dialog", .replicationError, .warning, topic: .record,
            "Another node has changed the CSeq of a call that the server lacks, or has with other tags.",
            effect: "After a takeover, the pings and the BYE of that call can be refused.", next: diff),
        Self(
            "dialog:dlg_replicated_* dialog:rcv_cluster_event dialog:drop_dlg",
            "unable to insert dlg|unable to unlink the timer|failed to update dialog lifetime", .replicationError,
            .warning, topic: .record, "The timer of a replicated call was not in the state that a change expects.",
            effect: "That call may stay on the server after its end. This can precede a crash.",
            next: "Give calls a sharing tag, so that one node ends them, and run the latest release of the branch."),
        Self(
            "dialog:*", "replicated <%>*route not found", .differentSettings, .warning,
            "A call of another node names a route that the script of the server lacks{: DETAIL}.",
            effect: "After a takeover, that route does not run.", next: "Define the same routes on all nodes."),
        Self(
            "dialog:* presence:* usrloc:*",
            "failed to fetch sharing tag|unable to fetch sharing tag|failed to get state for sharing tag"
                + "|unable to set sharing tag|failed to lookup the * sharing tag|unable to fetch dlg value for sharing tag",
            .wrongSetting, .warning, "The server could not find the sharing tag of a call or a subscription.",
            effect: "No node, or every node, does the work of its owner.",
            next: "Compare the tag in the script with sharing_tag on all nodes."),
        Self(
            "dialog:*", "received unknown profile <%> from node #", .differentSettings, .warning,
            "NODE counts calls in a profile that the server lacks{: DETAIL}.",
            effect: "The server ignores these counts.", next: compare),
        Self(
            "dialog:*", "received a replication packet for a local profile", .differentSettings, .warning,
            "Another node shares a profile that lacks /b on the server.", effect: "Limits do not count all calls.",
            next: compare),
        Self(
            "dialog:*", "the other end does not have a value for this profile*[node: #]", .differentSettings,
            .critical, "A profile has values on the server, but not on NODE.",
            effect: "Such a count crashes the server.",
            next: compare),
        Self(
            "dialog:add_profile_definitions ratelimit:* cachedb_local:mod_init",
            "profile * to be replicated over bin, but|clusterer replication not configured"
                + "|collection * is replicated but no",
            .wrongSetting, .warning,
            "A profile, pipe or collection is marked as shared, but its module has no cluster.",
            effect: "Each node keeps those data for itself.",
            next: "Set profile_replication_cluster of dialog, pipe_replication_cluster of ratelimit, or cluster_id of "
                + "cachedb_local."),
        Self(
            "usrloc:*", "'ha_cluster' is not set|'ha_shtag' is not set", .wrongSetting, .notice,
            "The module usrloc has no sharing tag for its writes to the NoSQL database.",
            effect: "None for a single node. In a pair, the backup writes, too.",
            next: "In a pair, set ha_cluster and ha_shtag."),
        Self(
            "ratelimit:rl_rcv_bin", "limit * different from|algorithm * different from", .differentPipeLimits,
            .warning, "Another node has a different limit or algorithm for a shared pipe.",
            effect: "The nodes refuse requests at different rates.", next: "Call rl_check alike on all nodes."),
        Self(
            "tm:*", "received replicated message for an interface we don't know", .wrongSetting, .critical,
            "Another node has forwarded a SIP message for an anycast socket that the server lacks.",
            effect: "The message is lost, so its call fails.",
            next: "Write the anycast socket alike on all nodes, with the same tag."),
        Self(
            "tm:*", "received replicated message for a non-anycast interface", .wrongSetting, .critical,
            "The shared socket lacks the flag anycast on the server.",
            effect: "The server does not forward the messages of other nodes' calls.",
            next: "Add anycast to that socket."),
        Self(
            "tm:*", "auto-cancel handling is disabled", .differentSettings, .warning,
            "The nodes differ in cluster_auto_cancel of tm.", effect: "A CANCEL may not end its call.", next: compare),
        Self(
            "tm:*", "running without cluster support|cannot initialize cluster support|failed to load clusterer api",
            .wrongSetting, .critical, "The module tm could not join its cluster, and runs without it.",
            effect: "Replies and CANCELs that reach the wrong anycast node are lost.",
            next: "Load clusterer, and compare tm_replication_cluster with its cluster id."),
        Self(
            "cachedb_local:cache_replicated_*", "collection: % not found|failed to get cachedb connection",
            .differentSettings, .warning, topic: .record,
            "Another node shares a collection of the cache that the server lacks, or cannot open{: DETAIL}.",
            effect: "The server drops its keys.",
            next: "Give all nodes the same cache_collections and cachedb_url. " + compare),
        Self(
            "presence:handle_replicated_publish presence:handle_presentity_query", "bad/inexisting event",
            .differentSettings, .warning, topic: .record,
            "Another node shares an event that no module of the server handles.",
            effect: "The server drops those presence states.", next: "Load the same presence modules on all nodes."),
        Self(
            "presence:*", "trying to do query cluster, but in inactive mode", .replicationError, .warning,
            "The server has got a PUBLISH or SUBSCRIBE while its sharing tag is backup.",
            effect: "The other nodes do not learn of it.",
            next: "Activate the tag on the node that has the floating address."),
        Self(
            "b2b_logic:receive_entity_* b2b_logic:entity_event_received",
            "tuple [*] not found|tuple to update [*] not found|entity [*] does not exist", .replicationError,
            .warning,
            topic: .record, after: [.layout, .socket], "Another node has changed a B2BUA call that the server lacks.",
            effect: "The server cannot take that call over.",
            next: "Look for an earlier error about that call, or for a time without a link. " + look),
        Self(
            receivers + " clusterer:*",
            "failed to process *binary packet|failed to process |failed to replicate event locally"
                + "|failed to handle bin packet|failed to insert "
                + "|failed to update |failed to delete ucontact|failed (ci:|can not insert|can not remove"
                + "|failed to dispatch ",
            .replicationError, .warning, after: memoryTopics.union([.layout, .socket, .record, .database, .workers]),
            "The server could not apply a change of another node, and the log does not say why.",
            effect: "That record may differ between the nodes. A change for a call that has just ended is harmless.",
            next: diff + " With log_level 4, the server logs the reason."),
    ]
}
