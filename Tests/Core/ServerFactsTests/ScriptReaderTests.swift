import ServerFacts
import Testing

@Suite struct ScriptReaderTests {
    private func read(_ text: String, others: [String: String] = [:], isPreprocessed: Bool = false) -> ServerSettings {
        read(Array(text.utf8), others: others, isPreprocessed: isPreprocessed)
    }

    private func read(_ bytes: [UInt8], others: [String: String] = [:], isPreprocessed: Bool = false) -> ServerSettings
    {
        ScriptReader.settings(in: bytes, at: "etc/a.cfg", isPreprocessed: isPreprocessed) {
            (path, _) throws(ScriptReader.Unreadable) in
            guard let text = others[path] else { throw ScriptReader.Unreadable("it is missing") }
            return Array(text.utf8)
        }
    }

    private let script = """
        socket = udp:10.0.0.1:5060 as 192.0.2.1:5060 tag sip   # phones
        socket=bin:[2001:db8::1]:5555
        loadmodule "/usr/lib/opensips/modules/usrloc.so"
        /* modparam("usrloc", "use_domain", 0) /* nested */ */
        modparam( 'usrloc|registrar' ,
            "use_domain", yes)
        modparam("clusterer", "my_node_info", "cluster_id=1, "
            "url=bin:10.0.0.1:5555")
        modparam("usrloc", "db_url", "mysql://user:secret@db/sip")
        route[a] {
            $var(x) = $(ru{s.select,1,#});
            if (!save("location", "no-reply")) { xlog("} # \\" {"); }
        }
        """

    @Test func `modules, parameters, sockets and tables are read, and nothing else is kept`() {
        let settings = read(script)
        #expect(settings.obstacle == nil && settings.loads("usrloc") && settings.value("usrloc.use_domain") == "1")
        #expect(settings.value("clusterer.my_node_info") == "cluster_id=1, url=bin:10.0.0.1:5555")
        #expect(settings.listening?.map(\.address) == ["udp:10.0.0.1:5060", "bin:2001:db8::1:5555"])
        #expect(settings.listening?.first?.tag == "sip" && settings.all(ServerSettings.tables) == ["location"])
        #expect(!"\(settings)".contains("secret"))
    }

    @Test func `the way in which a file was saved makes no difference`() {
        let forms =
            [
                script.replacing("\n", with: "\r\n"), script.replacing("\n", with: "\r"), "\u{FEFF}" + script,
                script.replacing("  ", with: "\t"),
            ]
            .map { Array($0.utf8) } + [
                [0xFF, 0xFE] + script.utf8.flatMap { [$0, 0] }, "# caf".utf8 + [0xE9, 10] + script.utf8,
            ]
        for form in forms { #expect(read(form) == read(script) && ScriptReader.recognises(form)) }
    }

    @Test func `an include is found beside its file, also if the path is that of the server`() {
        let others = [
            "etc/b.cfg": #"import_file "/etc/opensips/c.cfg""#, "etc/c.cfg": #"modparam("clusterer", "my_node_id", 7)"#,
        ]
        let settings = read(#"include_file "b.cfg""#, others: others)
        #expect(settings.node == 7 && settings.obstacle == nil)
    }

    @Test(arguments: [
        (#"include_file "gone.cfg""#, "the include in line 2 of etc/a.cfg cannot be read: it is missing"),
        (#"include_file "a.cfg""#, "the includes do not end"),
        (
            "{% if shared %}\nmodparam(\"usrloc\", \"use_domain\", 1)\n{% endif %}",
            "line 2 of etc/a.cfg needs a preprocessor"
        ),
        (
            "ifdef(`SHARED', `modparam(\"usrloc\", \"use_domain\", 1)')",
            "line 2 of etc/a.cfg needs a preprocessor, or is not understood"
        ),
        (
            #"modparam("usrloc", "use_domain", USE_DOMAIN)"#,
            "usrloc.use_domain in etc/a.cfg is known only after preprocessing"
        ),
        (
            #"modparam("usrloc", "use_domain", {{ domain }})"#,
            "usrloc.use_domain in etc/a.cfg is known only after preprocessing"
        ),
        ("/* open", "a text or comment in line 2 of etc/a.cfg has no end"),
    ])
    func `a part that cannot be read gives no value, not the default`(line: String, obstacle: String) {
        let settings = read("log_level=2\n" + line, others: ["etc/a.cfg": line])
        #expect(settings.obstacle == obstacle && settings.value("usrloc.use_domain", default: "0") == nil)
    }

    @Test func `a macro within quotes is unknown if the server uses a preprocessor`() {
        let line = #"modparam("clusterer", "sharing_tag", "vip/1=TAG_STATE")"#
        #expect(
            read(line).tags == ["vip/1": false] && read(line, isPreprocessed: true).unknown == ["clusterer.sharing_tag"]
        )
    }

    @Test func `a secret does not leave its host`() {
        let settings = read(#"modparam("topology_hiding", "th_callid_passwd", "hush")"#)
        #expect(!"\(settings.withoutSecrets)".contains("hush") && settings.withoutSecrets.obstacle == nil)
    }
}
