import BINCapture
import Phrases

/// The unrecognised errors of a log. Only their origin shows their subject.
enum UnknownErrors: CaseIterable {
    case replication, other, sip

    private static let replicationOrigins = LogOrigins(
        "clusterer:* proto_bin*:* core:bin_* core:_bin_init *:*_repl *:*_repl_* *:*replicat* *:*cluster* *:*shtag* "
            + "b2b_logic:*pack_* " + LogMessage.receivers)
    private static let sipOrigins = LogOrigins(
        """
        core:parse_* core:_parse_* core:get_hdr_field* core:receive_msg core:forward_* core:*via* core:mk_*proxy
        core:sip_resolvehost core:pv_get_* core:tr_eval_* core:tcp_parse_headers core:*_sdp* core:extract_* core:get_body
        tm:t_* tm:w_t_* tm:_reply* tm:*uri2* tm:add_uac tm:update_uac_dst tm:reply_received tm:relay_reply tm:new_t sl:*
        signaling:* rr:* maxfwd:* sipmsgops:* auth*:* uac:* registrar:* topology_hiding:* proto_ws*:* nathelper:*contact*
        nathelper:get_* usrloc:*cseq* dialog:dlg_onroute dialog:dlg_validate_dialog dialog:*log_next_state* dialog:*parse*
        mid_registrar:*contact* mid_registrar:mid_reg_save presence:handle_subscribe presence:handle_publish
        """)
    /// Modules of SIP fail at the start, too.
    private static let startOrigins = LogOrigins("*:mod_init *:child_init *:*fixup* core:parse_opensips_cfg")
    /// Databases have clusters and replicas of their own.
    private static let databaseOrigins = LogOrigins("db_*:* cachedb_redis:* cachedb_mongodb:* cachedb_cassandra:*")
    /// The number of functions that a finding shows.
    private static let limit = 40

    static func kind(of origin: String) -> UnknownErrors {
        if sipOrigins.contains(origin), !startOrigins.contains(origin) { return .sip }
        return replicationOrigins.contains(origin) && !databaseOrigins.contains(origin) ? .replication : .other
    }

    /// Returns one finding for each kind, which shows the count and an example for each function.
    static func findings(_ samples: [(origin: String, sample: LogGroups.Sample)], in log: String, at time: CaptureTime)
        -> [Finding]
    {
        allCases.compactMap { kind in
            let own = samples.filter { Self.kind(of: $0.origin) == kind }.sorted {
                ($1.sample.line.level, $1.sample.count, $0.origin) < ($0.sample.line.level, $0.sample.count, $1.origin)
            }
            guard let worst = own.first?.sample.line.level else { return nil }
            var evidence = own.prefix(limit).map { $0.sample.evidence(in: log, at: time) }
            if case let rest = own.dropFirst(limit), !rest.isEmpty {
                let lines = rest.reduce(0) { $0 + $1.sample.count }
                evidence.append(.init(untimed: "\(log): \(lines.counted("more line")) of other functions", at: time))
            }
            let errors = own.reduce(0) { $0 + $1.sample.count }.counted("error")
            return kind.finding(errors, from: own.map(\.origin).listed(atMost: 4), worst: worst, evidence)
        }
    }

    private func finding(_ errors: String, from origins: String, worst: LogLine.Level, _ evidence: [Finding.Evidence])
        -> Finding
    {
        switch self {
        case .replication:
            Finding(
                .replicationError, .warning, Finding.Place(), since: nil,
                summary: "The log has \(errors) of replication that the doctor cannot explain, from \(origins).",
                effect: "A change may be missing on a node.", evidence: evidence, remedy: LogMessage.look)
        case .other:
            Finding(
                .unexplainedError, worst == .critical ? .warning : .notice, Finding.Place(), since: nil,
                summary: "The log has \(errors) that the doctor cannot explain, from \(origins).",
                effect: "Unknown. The log does not show that the server works.", evidence: evidence,
                remedy: "Read the lines around them, and look up the function in the bug reports of OpenSIPS.")
        case .sip:
            Finding(
                .sipError, .notice, Finding.Place(), since: nil,
                summary: "The log has \(errors) about single SIP messages, from \(origins).",
                effect: "Those requests or replies have failed. The lines say nothing about the cluster.",
                evidence: evidence, remedy: "None if they are rare. Otherwise look at the SIP of the phone or peer.")
        }
    }
}
