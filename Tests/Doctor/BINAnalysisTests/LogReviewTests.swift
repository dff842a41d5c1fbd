import BINCapture
import Testing

@testable import BINAnalysis

@Suite struct LogReviewTests {
    private let stranger = "WARNING:clusterer:bin_rcv_cl_packets: unknown source id [3]"

    private func findings(_ bytes: some Sequence<UInt8>) -> [Finding] {
        var log = LogReview(name: "log")
        for byte in bytes { log.read([byte]) }
        log.finish()
        return log.findings(at: CaptureTime(nanosecondsSinceEpoch: 0))
    }

    @Test(arguments: [
        "CRITICAL:db_mysql:wrapper_single_mysql_stmt_execute: driver error (1062): Duplicate entry '1' for key 'PRIMARY'",
        "ERROR:db_postgres:db_postgres_store_result: 0x1: ERROR:  duplicate key value violates unique constraint",
        "ERROR:db_sqlite:db_sqlite_insert: insert query failed UNIQUE constraint failed: location.contact_id",
        "ERROR:db_oracle:done_timelimit: driver: ORA-00001: unique constraint (A.B) violated",
        "ERROR:db_unixodbc:db_unixodbc_extract_error: unixodbc:SQLExecDirect=23000:1:1062:Duplicate entry '1'",
    ])
    func `a duplicate row is known in the words of each database`(line: String) {
        #expect(findings((line + "\n").utf8).map(\.summary) == ["The database has refused a row that it already has."])
    }

    @Test func `a message reads the same from standard error, syslog, the journal and a paste`() {
        let forms = [
            "Dec 26 07:07:50 [41] \(stranger)\n",
            "2026-12-26T07:07:50+01:00 sip1 /usr/sbin/opensips[41]: \(stranger)\r\n",
            #"{"PRIORITY":"4","MESSAGE":"\#(stranger)","_PID":"41"}"#, "```\n> \(stranger)\n```",
            "unknown\u{A0}source id [3]",
            #"{"level":"WARNING","module":"clusterer","function":"f","message":"unknown source id [3]"}"#,
        ].map { Array($0.utf8) }
        for form in forms + [[0xFF, 0xFE] + stranger.utf8.flatMap { [$0, 0] }] {
            #expect(
                findings(form).map { "\($0.rule) \($0.summary)" } == [
                    "half-configured-node The server ignores node 3, which it does not know."
                ])
        }
    }

    @Test func `repetitions are one finding, and a later link ends it for its node alone`() {
        let lines = [2, 3, 2].map { "INFO:clusterer:f: node [\($0)] is down" } + ["INFO:clusterer:f: Node [2] is UP"]
        let found = findings(lines.joined(separator: "\n").utf8)
        #expect(found.map(\.place.node) == [2, 3] && found.map(\.severity) == [.notice, .critical])
        #expect(found.first?.evidence.first?.text.hasSuffix("(2 times since line 1)") == true)
    }

    @Test func `other programs, debug lines and routine messages are no findings`() {
        let lines = [
            "Dec 26 sip1 redis[7]: failed to sync", "DBG:clusterer:f: unknown source id [3]",
            "ERROR:usrloc:store_deserialize: x",
            "WARNING:load_balancer:f: failed to process sync chunk!",
        ]
        #expect(findings(lines.joined(separator: "\n").utf8).map(\.summary) == [])
    }

    @Test func `the messages about one link are one finding, and a failed start is another`() {
        let lines = [
            "ERROR:core:tcp_connect_blocking_timeout: poll error: flags 28 - 4 8 16 32 [server=10.0.0.2:5555] (111) Connection refused",
            "ERROR:clusterer:f: Failed to send ping to node [2]", "INFO:clusterer:f: node [2] is down",
            "ERROR:core:init_mod: failed to initialize module usrloc",
        ]
        let found = findings(lines.joined(separator: "\n").utf8)
        #expect(found.map(\.place.node) == [2, nil] && found.last?.rule == "wrong-setting", "\(found.map(\.summary))")
    }

    @Test func `an unknown error of replication is shown, without the login of a URL`() {
        let found = findings("ERROR:clusterer:f: cannot open mysql://sip:hush@db/sip".utf8)
        #expect(found.map(\.rule) == ["replication-error"] && !"\(found)".contains("hush"))
    }

    @Test func `each message belongs to a rule`() {
        #expect(LogMessage.all.compactMap(\.rule).allSatisfy { DiagnosticRule.named($0.name) != nil })
    }
}
