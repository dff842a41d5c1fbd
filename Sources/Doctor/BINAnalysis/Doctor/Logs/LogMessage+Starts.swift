import ServerFacts

// The messages of a server that does not start. The first ones name a cause, and the last ones only the result.

extension LogMessage {
    private static func failedStart(
        _ origins: String, _ texts: String, _ rule: DiagnosticRule, _ meaning: String, next: String
    ) -> LogMessage {
        Self(origins, texts, rule, .critical, topic: .start, meaning, effect: "The server does not start.", next: next)
    }

    static let starts: [LogMessage] = clusterSettings + hostSettings + refusingModules + failedStarts

    private static let clusterSettings: [LogMessage] = [
        failedStart(
            "clusterer:*", "non-local socket <%> for this node", .wrongSetting,
            "The server has no socket at its own URL{, DETAIL}.",
            next: "Compare the line socket=bin: with my_node_info, or with its rows in the table clusterer. "
                + "That line must stand before my_node_info."),
        failedStart(
            "clusterer:*",
            "invalid 'my_node_id'|invalid current_id|node id not defined|bad *my_node_id|bad *current_id",
            .wrongSetting,
            "The server has no node id, or two that differ.",
            next: "Set my_node_id (current_id in 2.4) before my_node_info, and to the same number."),
        failedStart(
            "clusterer:*",
            "bad url|no url specified|at least the cluster id|clusterer currently supports only|bad value for <"
                + "|expected '=' after|column * is null|column * has a bad type", .wrongSetting,
            "The description of a node is incomplete or wrong.",
            next: "Give each node a cluster_id, a node_id and a URL such as bin:10.0.0.1:5555."),
        failedStart(
            "clusterer:shtag_modparam_func *:*sharing_tag_paramf *:*init_cluster*",
            "bad definition for sharing tag|bad state *for sharing tag|bad naming for sharing tag|invalid cluster id <"
                + "|failed to initialized the sharing tag|cluster probing mode", .wrongSetting,
            "A sharing tag is missing, or is written wrongly.",
            next: "Write sharing_tag as name/cluster=active or name/cluster=backup. Modules take the name alone."),
        failedStart(
            "clusterer:*", "cluster id % is not defined|current node is not part of cluster %", .wrongClusterID,
            "A module names a cluster that the server is not in{: DETAIL}.",
            next: "Give the module the cluster id of clusterer."),
        failedStart(
            "usrloc:*",
            "'location_cluster' is not set|invalid 'location_cluster'|a 'location_cluster' has been defined with"
                + "|cannot sync from cluster without", .wrongSetting,
            "The parameter location_cluster does not fit the mode of usrloc.",
            next: "Set it in each mode that shares phones, and in no other."),
        failedStart(
            initialisers,
            "failed to load clusterer api|failed to find clusterer api", .wrongSetting,
            "A module is set to use a cluster, but clusterer is not loaded.", next: "Load proto_bin and clusterer."),
    ]

    private static let hostSettings: [LogMessage] = [
        failedStart(
            "core:*_listener", "bind(*) on % : cannot assign requested|bind(*) on %: cannot assign requested",
            .missingAddress, "The server cannot listen on an address that its host lacks{: DETAIL}.",
            next: "If that is a floating address, a backup needs sysctl net.ipv4.ip_nonlocal_bind=1, or the same for "
                + "IPv6. Otherwise correct the socket."),
        failedStart(
            "core:*_listener core:daemonize", "bind(*address already in use|running process found in the pid file",
            .failedStart, "Another process has a port of the server, or its PID file.",
            next: "Find it with 'ss -lntup'. It is often an earlier run of the server."),
        failedStart(
            "core:fix_all_socket_lists", "listeners found for protocol %, but no module", .failedStart,
            "The server has a socket whose transport module is not loaded{: proto_DETAIL}.", next: "Load that module."),
        failedStart(
            "core:*load_module core:version_control",
            "could not open module <%>|module '%' not found|failed to load module '%'|failed to load module"
                + "|module *mismatch", .failedStart,
            "The server cannot load a module{: DETAIL}.",
            next: "Install the package of that module in the release of the core, and check mpath."),
        failedStart(
            "core:main", "failed to solve module dependencies", .failedStart,
            "A module needs another one that is not loaded.", next: "Load the module that the warning before names."),
        failedStart(
            "core:db_check_table_version", "", .failedStart,
            "A table is missing in the database, or has the layout of another release.",
            next: "Create or migrate it with 'opensips-cli -x database'. A migration writes to a new database."),
        Self(
            "tls_*:load_* tls_*:set_dh_params* proto_tls:load_*", "unable to |key *does not match", .tlsFailure,
            .critical, topic: .start, "The server cannot load a certificate, a key or a CA for TLS.",
            effect: "The server does not start. After a reload, it lacks that TLS domain.",
            next: "Check the path, the permissions and the format, and that the key belongs to the certificate."),
    ]

    /// The functions with which modules join their cluster, except for tm, which runs without it.
    private static let initialisers = """
        *:mod_init usrloc:* dialog:* b2b_entities:* drouting:* dispatcher:* load_balancer:* nathelper:* presence:*
        uac_registrant:*
        """

    private static let refusingModules: [LogMessage] = Set(SharedData.all.map(\.module) + ["clusterer", "proto_bin"])
        .sorted().map { module in
            failedStart(
                "core:init_mod", "failed to initialize module \(module)$", .wrongSetting,
                "The module \(module) has refused its settings.", next: "The lines before say which one. " + compare)
        }

    private static let failedStarts: [LogMessage] = [
        failedStart(
            "core:yyerror", "parse error in *parameter <%> not found in module", .failedStart,
            "A module has refused the parameter{ DETAIL}. The server says 'not found' for a wrong value, too.",
            next: "Look for an error of that module in the line before. Otherwise check the name for this release. "
                + "For my_node_info, the line socket=bin: must come first."),
        failedStart(
            "core:yyerror", "parse error in config file %,|parse error in %: |parse error in %:$|parse error",
            .failedStart,
            "The configuration has an error{ at DETAIL}.", next: "Correct it, and check the file with 'opensips -C'."),
        failedStart(
            "core:init_mod core:init_mod_child", "failed to initialize module %|failed to initializing module %,",
            .failedStart, "A module has failed at the start{: DETAIL}.",
            next: "The errors before it give the reason, such as a setting or a database."),
        failedStart(
            "core:main core:main_loop core:parse_opensips_cfg core:set_mod_param_regex core:trans_init_all_listeners "
                + "core:init_shm_mallocs core:init_pkg_mallocs core:daemonize",
            "error while init|failed to |bad config file|bad function call|cannot start|cannot load|could not init"
                + "|loading config file|parameter <|no module matching|no transport|pre-daemon process exiting with -",
            .failedStart, "The server has given up its start.", next: "The errors before it give the reason."),
    ]
}
