import BINAnalysis
import BINCapture
import BINWire
import ServerFacts

extension FuzzProperty {
    /// No configuration traps its reader or its comparison, also one that includes itself, and a file equals itself.
    static let serverScript = FuzzProperty(
        "server-script", largestInput: 2000, inputs: PlainInputs(examples: scriptExamples.map { Array($0.utf8) })
    ) {
        input throws(Violation) in
        let bytes = input.array
        var cluster = ObservedCluster(
            period: CaptureTime(nanosecondsSinceEpoch: 0)...CaptureTime(nanosecondsSinceEpoch: 0))
        let files = [bytes, Array(scriptExamples[0].utf8)].map { text in
            ScriptReader.settings(in: text, at: "a.cfg") { _, _ in text }
        }
        cluster.configurations =
            files + [
                ScriptReader.settings(in: bytes, at: "b.cfg", preprocessor: .m4(macros: [:], files: [])) { _, _ in bytes
                }
            ]
        _ = (cluster.verdict(beside: cluster.findings()).summary, ScriptReader.recognises(bytes))
        _ = ScriptPreprocessor(command: String(decoding: bytes, as: UTF8.self))
        _ = NodeTableAddress(url: "postgres://" + String(decoding: bytes, as: UTF8.self), name: "clusterer")
        cluster.configurations = [files[0], files[0]]
        try require(!cluster.findings().contains { $0.rule == "different-settings" }, "a file differs from itself")
    }

    /// A log reads the same in any parts, and no text traps the readers of logs and hex dumps.
    static let pastedText = FuzzProperty(
        "pasted-text", largestInput: 1000, inputs: PlainInputs(examples: pastedExamples.map { Array($0.utf8) })
    ) {
        input throws(Violation) in
        let bytes = input.array
        let results = [[bytes], bytes.map { [$0] }].map { parts in
            var log = LogReview(name: "log")
            for part in parts { log.read(part) }
            log.finish()
            return log.findings(at: CaptureTime(nanosecondsSinceEpoch: 0))
        }
        try require(results[0] == results[1], "single bytes read as something else")
        _ = (HexDump.capture(from: bytes), LogMessage.explaining(String(decoding: bytes, as: UTF8.self)))
    }

    private static let scriptExamples = [
        """
        socket=udp:10.0.0.1:5060 anycast tag a
        socket=bin:10.0.0.1:5555
        loadmodule "usrloc.so" loadmodule "dialog.so" loadmodule "tm.so"
        modparam("clusterer", "db_mode", 0) modparam("clusterer", "my_node_id", 1)
        modparam("clusterer", "my_node_info", "cluster_id=1, url=bin:10.0.0.1:5555")
        modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id=2, url=bin:[::1]:5555")
        modparam("clusterer", "sharing_tag", "vip/1=active") modparam("usrloc", "location_cluster", 1)
        modparam("dialog", "dialog_replication_cluster", 0x1) modparam("dialog", "replicate_profiles_expire", 1)
        modparam("dialog", "profiles_no_value", "a/b; b") /* c */ # d
        route[a] { $(x{s.len}); save("location"); }
        """,
        """
        divert(-1) define(`IP', `10.0.0.1') divert(0)dnl
        socket = udp : IP : 5060-5062,5080 as [::1]:5 tag a socket=bin:*:{{ port }} socket=bond:b {"a"} mhomed=yes
        loadmodule "dispatcher.so" modparam("(disp|x)[a-t]+.*", "ds_ping_interval", 5) modparam("dialog", "hash_size", -1)
        ifelse(IP, `a', `include(`b')', B_C, 1, `modparam("clusterer", "current_id", 1)') {# c #}
        route { create_dialog("Pp"); $socket_out = "udp:IP:5060"; rl_check("a/b", 1, "red"); save("a", , , "b"); }
        """,
        "include_file \"b\"\n{% if a %}modparam('tm', 'cluster_param', \"${B}\"){% endif %}\ndefine(`A', `b')\n#!ifdef A\n<%= a %>",
    ]

    private static let pastedExamples = [
        "Dec 26 07:07:50 [41] INFO:clusterer:f: node [2] is down\r\nINFO:clusterer:f: Node [2] is UP\nERROR:clusterer:f: a://b",
        "[7] ERROR:core:tcp_async_connect: [server=a:1] Connection refused\n[7] ERROR:proto_bin:f: connect failed\n[7] CRITICAL:usrloc:f:\n>>> a",
        "a[7]: ERROR:core:parse_msg: message=<\n[8] **ERROR:**core:fm_malloc: oom\n[7] ERROR:core:receive_msg: \u{1B}[0m&lt;",
        #"{"log":"{\"pid\":7,\"level\":\"ERROR\",\"module\":\"core\",\"function\":\"f\",\"message\":\"a\"}"}"#,
        "0000   50 34 43 4b 12 00 00 00 01 00 02 00 61 62 00 00   P4CK\n0010   00 00\n",
        "0x0000:  4500 002c 0000 4000 4006 0000 0a00 0001\n0x0010:  0a00 0002 c000 15b3 0000 0005 0000 0001\n0x0020:  5018 ffff 0000 0000 5034 434b",
        "0000000 3450 4b43 0012\n0000006",
    ]
}
