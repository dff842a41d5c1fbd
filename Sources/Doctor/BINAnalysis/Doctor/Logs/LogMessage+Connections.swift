// The messages of the network layers, which BIN shares with SIP.

extension LogMessage {
    private static let udp = "core:proto_udp_send core:udp_send"

    static let sending: [LogMessage] = [
        Self(
            udp, "sendto(*:0]|sendto(*message too long", .sipError, .notice, topic: .address,
            "The server could not send a SIP message over UDP, because it is too large or is for port 0.",
            effect: "That request or reply is lost.", next: "Use TCP for that peer, or correct its address."),
        Self(
            udp,
            "sendto(*network is unreachable|sendto(*invalid argument|sendto(*assign requested address"
                + "|invalid sendtoparameters", .missingAddress, .warning, topic: .address,
            "The server could not send SIP over UDP. It may send from an address that its host lacks, as a backup does "
                + "with a floating address. Otherwise the host has no route to the destination.",
            effect: "These messages do not leave the host. If they are pings, the server calls working gateways or "
                + "phones dead, and can tell the other nodes so.",
            next: "Compare the server's sockets with 'ip address'. On a backup, give a sharing tag to each module that "
                + "sends by itself: dispatcher, drouting, load_balancer, nathelper, dialog, mid_registrar, presence and "
                + "uac_registrant. Keep that tag active only where the address is."),
        Self(
            udp, "sendto(*operation not permitted|sendto(*no buffer space", .serverError, .warning, topic: .address,
            "The host has refused to send SIP over UDP for the server.", effect: "These messages are lost.",
            next: "Check the firewall for outgoing packets, and whether the table of conntrack is full."),
    ]

    private static let tcp = """
        core:tcp_*connect* core:tcpconn_*connect* core:tcp_async_* core:*tsend_stream* core:tsend_* core:tcp_read
        core:proto_tcp_read core:add_write_chunk core:tcp_write_async_req core:handle_tcpconn_ev core:tcpconn_prepare_write
        proto_*:*connect* proto_*:*tsend_stream* proto_*:add_write_chunk proto_*:*_write_async_req tls_*:*async_connect
        """
    private static let tls =
        "tls_*:* proto_*:tls_accept proto_*:tls_connect proto_*:*_errstack proto_*:_tls_read "
        + "proto_*:tls_write proto_*:tls_blocking_write proto_*:verify_callback proto_*:*conn_init proto_*:tls_conn_shutdown"

    private static func reason(
        _ origins: String, _ texts: String, _ meaning: String, next: String,
        onLink rule: DiagnosticRule = .failedConnection,
        _ linkStep: String? = nil, severity: Finding.Severity = .notice
    ) -> LogMessage {
        Self(
            origins, texts, rule.isSame(as: .tlsFailure) ? rule : .serverError, severity, topic: .connection,
            part: .reason,
            meaning,
            effect: "The data of that connection are lost. The lines do not show whether it carried SIP or BIN.",
            next: next, onLink: (rule, linkStep ?? next))
    }

    static let reasons: [LogMessage] = [
        reason(
            tls, "verify error*expired|verify error*not yet valid|tls *certificate expired|tls *asn date error",
            "A TLS certificate has expired, or is not valid yet.",
            next: "Renew the certificate, and check the clocks of both sides.", onLink: .tlsFailure),
        reason(
            tls,
            "verify error|tls *certificate verif|tls *unknown ca|tls *bad certificate|tls *certificate unknown"
                + "|tls *no signer|tls *not return a certificate|tls *certificate required|server did not present",
            "One side does not accept the TLS certificate of the other.",
            next: "Put the CA of each side into ca_list of the other, and check certificate, verify_cert and "
                + "require_cert of tls_mgm.", onLink: .tlsFailure),
        reason(
            tls, "no tls * domain found", "No TLS domain of tls_mgm fits the connection.",
            next: "Define a server_domain and a client_domain whose match_ip_address covers it.", onLink: .tlsFailure),
        reason(
            tls,
            "tls *wrong version|tls *unknown protocol|tls *unsupported protocol|tls *no protocols|tls *protocol version"
                + "|tls *no shared cipher|tls *record layer|tls *packet length too long",
            "The sides have no TLS version or cipher in common, or one of them does not speak TLS.",
            next: "Compare tls_method and ciphers_list of both sides.", onLink: .tlsFailure,
            "Use bins: in the sockets and the URLs of all nodes, and compare tls_method and ciphers_list."),
        reason(
            tcp, "we have reached the limit of max async postponed chunks",
            "The peer of a TCP connection did not read, so the queue for it ran full.",
            next: "The next lines of that process name the protocol. Look for a cut or an overloaded peer.",
            onLink: .stalledLink,
            "Look for a cut or an overloaded node. For a large sync, raise bin_async_max_postponed_chunks.",
            severity: .warning),
        reason(
            tcp, "bind failed*assign requested address",
            "The server tried to connect from an address that its host lacks, such as a floating one.",
            next: "On a backup, give a sharing tag to each module that sends by itself.", onLink: .missingAddress,
            "Put the BIN socket on an address that the host always has.", severity: .warning),
        reason(
            tcp, "*[server=%]*connection refused|*connection refused",
            "The connection {to DETAIL }was refused: nothing listens there, or a firewall rejects it.",
            next: "Check that the peer runs, and listens at that address.", onLink: .failedConnection,
            "Check that the node runs, and that its line socket=bin: has the address and port of its URL."),
        reason(
            tcp, "*[server=%]*is unreachable|*[server=%]*no route to host",
            "The address {DETAIL }cannot be reached: its host is down, or a route or the server's own address is missing.",
            next: "Check that host, the route to it, and that the server's socket is on an address of its own host."),
        reason(
            tcp, "*[server=%]*timed out|timeout * elapsed|connect timed out|*send timeout",
            "The peer {at DETAIL }did not answer in time.",
            next: "Look for a host that is down or overloaded, and for a firewall that drops packets."),
        reason(
            tcp, "*connection reset by peer|*broken pipe", "The peer has closed or reset the connection.",
            next: "Look in the log of the peer for a restart, or for its reason to close."),
        reason(
            tls,
            "new tls connection from % failed|new tls connection to % failed$|tls connection to % * failed"
                + "|failed to connect to % |tls errstack|tls *error|tls failed|tls broken|tls send timeout|ssl_error_"
                + "|syscall error|something wrong in ssl|failed to retrieve the tls_domain",
            "A TLS connection {with DETAIL }has failed.",
            next: "Compare the certificates, ca_list and tls_method of both sides. The log of the peer may say more.",
            onLink: .tlsFailure),
        reason(
            tcp,
            "*[server=%]|poll error|tcp_blocking_connect failed|error reading|failed first tcp async send"
                + "|error occurred while sending|failed connection attempt|bind failed|*failed to send",
            "A TCP connection {to DETAIL }has failed.", next: look),
    ]

    /// The result for a link of which no line names the node.
    static let brokenLink = Self(
        "proto_bin*:* clusterer:msg_send",
        "send() to % for proto|*connect failed|failed to send|failed to add *write chunk|failed to read|bad request"
            + "|failed to acquire|*tls connect|*pre-tls handshake|bad connection state|tcp_conn_create failed",
        .failedConnection, .warning, topic: .link, after: memoryTopics, part: .link,
        "A connection with another node {at DETAIL }has failed.", effect: lost, next: look)

    static let results: [LogMessage] = [
        brokenLink,
        Self(
            "proto_hep:*", "", .serverError, .notice, topic: .connection, part: .other,
            "A connection for HEP tracing has failed.",
            effect: "Traces are lost. This is no link between nodes.", next: "Check the collector or sender of traces."),
        Self(
            "*:msg_send core:proto_tcp_send core:proto_udp_send proto_tls:proto_tls_send proto_ws*:proto_ws*_send "
                + "tm:t_uac tm:t_forward_nonack nathelper:nh_timer",
            "send() to % for proto|send() for proto|sendto(|*connect failed|failed to send|failed async tls"
                + "|attempt to send to|sending request failed|sip msg_send failed",
            .sipError, .notice, topic: .connection, after: memoryTopics.union([.address]), part: .other,
            "The server could not send a SIP message{ to DETAIL}.",
            effect: "That request or reply is lost. This is no link between nodes.",
            next: "None if that is a phone that has gone away. For a gateway, check that it can be reached."),
        Self(
            "core:tcp_read_req core:tcp_handle_req proto_tls:*_req proto_ws*:*_req proto_ws*:ws_*", "", .sipError,
            .notice, topic: .connection, part: .other,
            "The server has closed a SIP connection that broke, or that brought no whole message.",
            effect: "That phone or peer must connect again. This is no link between nodes.",
            next: "None if that is rare, or a scanner. If valid messages come in many pieces, raise tcp_max_msg_chunks."
        ),
        Self(
            "core:handle_tcp_worker core:tcp_receive_timeout", "tcp_dbg - ", .serverError, .notice,
            after: [.connection, .link], "The server has closed a TCP connection after an error.",
            effect: "The line does not show whether it carried SIP or BIN.", next: "The error before it has the reason."
        ),
    ]
}
