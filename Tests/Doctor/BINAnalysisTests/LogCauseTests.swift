import BINCapture
import Testing

@testable import BINAnalysis

/// Returns the review of lines. Each one that begins with a process id gets the prefix of standard error.
private func review(_ lines: [String]) -> LogReview {
    var log = LogReview(name: "log")
    log.read(Array(lines.map { $0.hasPrefix("[") ? "Mar  4 09:15:02 \($0)" : $0 }.joined(separator: "\n").utf8))
    log.finish()
    return log
}

private func findings(_ lines: [String]) -> [Finding] {
    review(lines).findings(at: CaptureTime(nanosecondsSinceEpoch: 0))
}

private func kinds(_ lines: [String]) -> [String] { findings(lines).map { "\($0.severity) \($0.rule)" } }

@Suite struct LogCauseTests {
    private let refused = [
        "[7] ERROR:core:tcp_async_connect: poll error: flags 1c",
        "[7] ERROR:core:tcp_async_connect: failed to retrieve SO_ERROR [server=192.0.2.9:7000] (111) Connection refused",
    ]
    private let ping = [
        "[7] ERROR:proto_bin:proto_bin_send: async TCP connect failed",
        "[7] ERROR:clusterer:msg_send: send() to 192.0.2.9:7000 for proto bin/8 failed",
        "[7] ERROR:clusterer:do_action_trans_0: Failed to send ping to node [4]",
    ]
    private let up = "[8] INFO:clusterer:handle_pong: Node [4] is UP"

    @Test func `a server that goes on after an error of its start does start`() {
        let error = "[7] ERROR:clusterer:add_node_info: Bad URL: bin:sip2"
        #expect(findings([error]).map(\.effect) == ["The server does not start."])
        #expect(findings([error, up]).map { $0.effect.hasPrefix("The server runs all the same") } == [true])
    }

    @Test func `the upper layers decide whether a failed connection is a link`() {
        let sip = ["[7] ERROR:core:proto_tcp_send: async TCP connect failed"]
        #expect(kinds(refused + ping) == ["critical failed-connection"])
        #expect(findings(refused + ping).first?.summary.contains("192.0.2.9:7000 was refused") == true)
        #expect(kinds(refused + sip) == ["notice sip-error"])
        #expect(kinds(refused) == ["notice server-error"])
        let closed = "[9] ERROR:core:handle_tcp_worker: TCP_DBG - main: received conn 0x1 / 5 as faulty"
        #expect(kinds(refused + sip + [closed]) == ["notice sip-error"])
        #expect(kinds(refused + ping + [up]) == ["notice failed-connection"])
        #expect(kinds([up] + refused + ping) == ["critical failed-connection"])
    }

    @Test func `the reason of another process is not that of the link`() {
        let tls =
            "[9] ERROR:tls_openssl:tls_print_errstack: TLS errstack: error:0A000086:SSL routines::certificate verify failed"
        #expect(Set(kinds([tls] + ping)) == ["notice tls-failure", "critical failed-connection"])
        let own = findings([tls.replacing("[9]", with: "[7]")] + ping)
        #expect(own.map(\.rule) == ["tls-failure"] && own.first?.severity == .critical)
        #expect(own.first?.remedy.contains("ca_list") == true)
    }

    @Test func `a full queue is a stalled link only for BIN`() {
        let full = "[7] ERROR:core:tcp_async_add_chunk: We have reached the limit of max async postponed chunks 32"
        #expect(kinds([full]) == ["warning server-error"])
        #expect(kinds([full, "[7] ERROR:proto_bin:proto_bin_send: failed to send"]) == ["warning stalled-link"])
        #expect(kinds([full, "[7] ERROR:core:proto_tcp_send: failed to send on conn 0x1 / 5"]) == ["notice sip-error"])
    }

    @Test func `a disabled node is told to be enabled, until it is`() {
        let lines = [
            "[7] INFO:usrloc:replicate_ucontact_insert: Current node is disabled in cluster: 1",
            "[7] ERROR:usrloc:replicate_ucontact_insert: replicate ucontact insert failed",
        ]
        #expect(kinds(lines) == ["critical mute-node"] && findings(lines).first?.remedy.hasPrefix("Enable it") == true)
        let enabled = "[5] INFO:clusterer:cl_set_state: Set state: enabled for local node in cluster: 1"
        #expect(kinds(lines + [enabled]) == ["notice mute-node"])
        #expect(kinds(lines + [enabled.replacing("local node", with: "node: 2")]) == ["critical mute-node"])
    }

    @Test(arguments: ["fm_malloc", "qm_malloc_dbg", "hp_shm_malloc_unsafe", "parallel_malloc"])
    func `the errors after a failed allocation are one finding`(allocator: String) {
        let lines = [
            "[7] ERROR:core:\(allocator): not enough free shm memory (8 bytes left, need 96)",
            "[7] ERROR:dialog:build_new_dlg: no more shm mem (96)", "[7] ERROR:dialog:some_caller: cannot go on",
            "[8] ERROR:dialog:receive_dlg_repl: Failed to process a binary packet!",
        ]
        #expect(kinds(lines) == ["critical out-of-memory"])
        let remedy = findings([lines[0].replacing("shm", with: "pkg")]).first?.remedy
        #expect(remedy?.contains("larger -M") == true)
    }

    @Test func `a cause does not explain a distant error`() {
        let quiet = [String](repeating: "[9] INFO:core:f: x", count: 100)
        let lines = ["[7] ERROR:core:fm_malloc: not enough free shm memory"] + quiet
        #expect(kinds(lines + ["[7] ERROR:dialog:receive_dlg_repl: Failed to process a binary packet!"]).count == 2)
    }

    @Test func `a crash is one finding, from the server or from its host`() {
        let lines = [
            "[7] CRITICAL:core:sig_usr: segfault in process pid: 7, id: 3",
            "[9] CRITICAL:core:handle_worker: dead child 3 (EOF received), pid 7",
            "[1] INFO:core:handle_sigs: child process 7 exited by a signal 11",
            "Mar  4 09:15:03 sip kernel: [12.5] opensips[7]: segfault at 8 ip 0 sp 0 error 4",
            "[Thu Mar  4 09:15:03 2027] opensips[7]: segfault at 8 ip 0 sp 0 error 4",
            "[   12.5] traps: opensips[7] general protection fault ip:7f sp:7f error:0",
            "       Message: Process 7 (opensips) of user 110 dumped core.",
            "Mar  4 09:15:03 sip systemd[1]: opensips.service: Main process exited, code=dumped, status=11/SEGV",
        ]
        #expect(kinds(lines) == ["critical server-crash"])
        for line in lines { #expect(findings([line]).map(\.rule) == ["server-crash"], "\(line)") }
    }

    @Test func `a failed start names its first cause, and does not quote the configuration`() {
        let lines = [
            "[1] ERROR:clusterer:add_node_info: non-local socket <192.0.2.1> for this node",
            "[1] ERROR:clusterer:provision_current: Unable to add node info to backing list",
            "[1] CRITICAL:core:yyerror: parse error in a.cfg:9:2-3: Parameter <my_node_info> not found in module <clusterer>",
            #"[1] CRITICAL:modparam("a", "key", "hush")"#,
            "[1] ERROR:core:parse_opensips_cfg: bad config file (1 errors)",
        ]
        #expect(kinds(lines) == ["critical wrong-setting"] && !"\(findings(lines))".contains("hush"))
    }

    @Test func `a backup that sends without its address is one finding`() {
        let lines = [
            "[7] ERROR:core:proto_udp_send: sendto(sock,0x1,9,0,0x2,16): Invalid argument(22) [192.0.2.5:5060]",
            "[7] ERROR:tm:msg_send: send() to 192.0.2.5:5060 for proto udp/1 failed",
            "[7] ERROR:tm:t_uac: attempt to send to 'sip:192.0.2.5' failed",
        ]
        #expect(kinds(lines + lines) == ["warning missing-address"])
        #expect(kinds(lines.reversed()) == ["warning missing-address"])
    }

    @Test func `late timers are a fault unless they are brief or at the start`() {
        func late(_ delay: Int, now: Int) -> String {
            "[3] WARNING:core:timer_ticker: timer task <tm-timer> already scheduled \(delay) ms ago (now \(now) ms)"
        }
        #expect(kinds([late(2000, now: 3000)]) == ["notice blocked-workers"])
        #expect(kinds([late(100, now: 90000)]) == ["notice blocked-workers"])
        #expect(kinds([100, 200, 300].map { late($0, now: 90000) }) == ["warning blocked-workers"])
        #expect(kinds([late(2000, now: 90000)]) == ["warning blocked-workers"])
    }

    @Test func `a link flaps only if it comes up often in one run`() {
        let start = "[1] INFO:clusterer:mod_init: Clusterer module - initializing"
        #expect(kinds([String](repeating: up, count: 6)) == ["warning flapping-node"])
        #expect(kinds((0..<6).flatMap { _ in [start, up] }) == [])
    }

    @Test func `the text of a bug is read from the next line`() {
        let text = ">>> differring rlabels (2 vs. 1, ci: 'a')"
        for form in [
            ["[7] CRITICAL:usrloc:receive_ucontact_insert: ", text],
            ["CRITICAL:usrloc:receive_ucontact_insert: #012\(text)"],
        ] {
            #expect(findings(form).map { $0.summary.contains("different labels") } == [true])
        }
    }

    @Test func `each unknown error is shown by its function, in bounded space`() {
        let lines = [
            "[7] ERROR:rtpengine:send_command: a", "[8] ERROR:rtpengine:send_command: b", "[7] ERROR:acc:do_acc: c",
        ]
        #expect(kinds(lines) == ["notice unexplained-error"])
        #expect(findings(lines).first?.evidence.map { $0.text.hasSuffix("b (2 times since line 1)") } == [true, false])
        let flood = (0..<900).flatMap {
            ["[7] ERROR:acc:f_\($0): c", "[7] WARNING:clusterer:f: unknown source id [\($0)]"]
        }
        let found = findings(flood + ["[7] CRITICAL:acc:g_h: d"])
        #expect(found.count == 65 && found.last?.evidence.count == 41 && found.last?.severity == .warning)
    }
}

@Suite struct LogFormTests {
    private let stranger = "WARNING:clusterer:bin_rcv_cl_packets: Received message with unknown source id [3]"

    @Test func `prefixes and wrappers do not change a message`() {
        let fields = #""level": "WARNING", "module": "clusterer", "function": "f", "message": "unknown source id [3]"#
        let forms = [
            "sip-1  | Mar  4 09:15:02 [7] \(stranger)",
            "Mar 04 09:15:02 sip opensips[7]: Mar  4 09:15:02 [7] \(stranger)",
            "2027-03-04T09:15:02.5Z stderr F \(stranger)", "Mar  4 09:15:02 sip journal[7]: [site-a] [7]: \(stranger)",
            "Mar  4 09:15:02 sip opensips: edge:\(stranger)", "\u{1B}[1;33m\(stranger)\u{1B}[0m",
            "> " + stranger.replacing("WARNING:", with: "**WARNING:**"), String(stranger.dropFirst(4)),
            #"{"log":"Mar  4 09:15:02 [7] \#(stranger)\n","stream":"stderr"}"#,
            #"Mar  4 09:15:02 sip opensips[7]: {"time": "x", "pid": 7, \#(fields)"}"#, #"{"pid": 7, \#(fields)"#,
            #"@cee: {"pri": "WARNING", "subsys": "clusterer", "native": {"function": "f"}, "msg": "unknown source id [3]"}"#,
        ]
        for form in forms { #expect(kinds([form]) == ["critical half-configured-node"], "\(form)") }
    }

    @Test func `text of a phone is no finding about the cluster`() {
        let forms = [
            ["[7] ERROR:core:parse_uri: bad uri <\(stranger)>"], ["[7] NOTICE:call from \(stranger)"],
            ["Mar  4 09:15:02 sip opensips[7]: call from [8] \(stranger)"], ["[7] [register] \(stranger)"],
            ["[7] ERROR:registrar:save: non-local socket, no more shm memory, node [2] is down"],
            ["[7] NOTICE:core:main: x", "User-Agent: \(stranger)", "unknown source id [3]"],
            ["[7] ERROR:core:tcp_read_req: bad request, state=4, error=4 buf:", stranger],
            [
                "[7] ERROR:core:tcp_read_req: bad request, state=4 buf:", "[8] \(stranger)", "parsed:",
                "[8] \(stranger)",
            ],
            ["[7] ERROR:core:parse_via: <x", "[8] \(stranger)>", "[7] ERROR:core:parse_via: via parse failed"],
            [
                "[7] ERROR:core:parse_msg_opt: message=<x>", "[8] \(stranger)", ">",
                "[7] ERROR:core:receive_msg: Unable to parse msg received from [192.0.2.5:5060]",
            ],
            [#"{"time": "x", "pid": 7, "level": "ERROR", "message": "\#(stranger)"}"#],
        ]
        for form in forms {
            #expect(findings(form).allSatisfy { $0.severity == .notice && $0.place.node == nil }, "\(form)")
        }
    }

    @Test func `a quotation without its end hides nothing`() {
        #expect(
            kinds(["[7] ERROR:core:parse_msg: message=<x", "[8] \(stranger)"]).contains("critical half-configured-node")
        )
    }

    @Test func `the logs of other programs are not those of a server`() {
        let forms = [
            "Mar  4 09:15:02 opensips-1 sshd[7]: ERROR: no more shm memory", "ERROR:root:failed: x",
            "Failed to process the order", "opensips:\n  image: a",
            "Mar  4 09:15:02 sip systemd[1]: Started opensips-bin.service", "opensips-bin: warning: node [2] is down",
            "Mar  4 09:15:02 sip opensips-bin[7]: opensips-bin: \(stranger)",
        ]
        for form in forms { #expect(!review([form]).isOfServer, "\(form)") }
    }

    @Test func `a single line is explained, also one that is no fault`() {
        #expect(LogMessage.explaining(stranger).map(\.rule) == ["half-configured-node"])
        #expect(LogMessage.explaining("INFO:clusterer:handle_pong: Node [2] is UP").map(\.rule) == [nil])
        #expect(LogMessage.explaining("ERROR:acc:do_acc: x").map(\.rule) == ["unexplained-error"])
        #expect(LogMessage.explaining("a shopping list").isEmpty)
    }
}
