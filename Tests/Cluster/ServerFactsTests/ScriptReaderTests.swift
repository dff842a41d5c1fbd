import ServerFacts
import Testing

@Suite struct ScriptReaderTests {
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
            .map { Array($0.utf8) } + ["# caf".utf8 + [0xE9, 10] + script.utf8]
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
            "usrloc.use_domain in etc/a.cfg is known only after preprocessing"
        ),
        (
            "ifdef(`SHARED', `modparam(\"usrloc\", \"use_domain\", 1)')",
            "usrloc.use_domain in etc/a.cfg is known only after preprocessing"
        ),
        ("SOCKET=udp:10.0.0.1", "line 2 of etc/a.cfg needs a preprocessor, or is not understood"),
        ("MORE_SETTINGS", "line 2 of etc/a.cfg needs a preprocessor, or is not understood"),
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

    @Test(arguments: [
        "{{ a }}", "\"{{ b[\"c\"] }}\"", "\"<%= a %>\"", "\"${A}\"", "\"$a\"", "\"@@A@@\"", "\"%A%\"", "\"__A__\"",
        "\"<a>\"",
        "\"{a}\"", "A_MACRO", "\"A_MACRO\"", "$A", "@A@", "{{{a}}}",
    ])
    func `a placeholder makes one value unknown, and not the file`(placeholder: String) {
        let settings = read(
            "loadmodule \"dialog.so\"\nmodparam(\"dialog\", \"rr_param\", \(placeholder))\nudp_workers=\(placeholder)\n"
                + script)
        #expect(settings.unknown == ["dialog.rr_param"] && settings.gaps.isEmpty)
        #expect(settings.value("dialog.hash_size", default: "4096") == "4096" && settings.listening?.count == 2)
    }

    @Test func `a missing include hides only what it can set`() {
        let before = read("loadmodule \"tm.so\"\ninclude_file \"gone.cfg\"\n" + script)
        #expect(
            before.value("tm.cluster_param") == nil && before.listening == nil && before.value("usrloc.nat_bflag") == ""
        )
        let within = read(script + "\nroute {\ninclude_file \"gone.cfg\"\n}")
        #expect(
            within.uses(.taggedCalls) == nil && within.value("usrloc.nat_bflag") == "" && within.listening?.count == 2)
    }

    @Test(arguments: [
        ("{% if a %}", "{% else %}{% endif %}"), ("{{- if .a }}", "{{- end }}"), ("<% @a.each do |b| -%>", "<% end %>"),
        ("{{#if a}}", "{{/if}}"), ("ifelse(A_MACRO, `yes', `", "')dnl"), ("#!ifdef A", "#!endif"),
    ])
    func `a condition makes only the values under it unknown`(open: String, close: String) {
        let settings = read(
            "\(script)\n\(open)\nmodparam(\"usrloc\", \"cseq_delay\", 5)\n\(close)\nmodparam(\"usrloc\", \"matching_mode\", 1)"
        )
        #expect(settings.unknown == ["usrloc.cseq_delay"] && settings.gaps.isEmpty)
        #expect(settings.asWritten.value("usrloc.cseq_delay") == "5")
    }

    @Test(arguments: [
        #"modparam("uri", "use_uri_table", 0"#, #"modparam("{{ relay }}", "{{ relay }}_sock", "udp:a:1")"#,
    ])
    func `a parameter that is not understood does not hide the others`(line: String) {
        let settings = read("loadmodule \"tm.so\"\n\(line)\n" + script)
        #expect(
            settings.obstacle?.hasPrefix("line 2") == true && settings.loads("usrloc")
                && settings.value("tm.cluster_param") == "")
    }

    @Test func `the last value counts, except in lists`() {
        let settings = read(
            """
            modparam("dialog", "profiles_no_value", "a/b") modparam("dialog", "profiles_no_value", "b / b; c")
            modparam("dialog", "hash_size", SIZE) modparam("dialog", "hash_size", 0x10)
            modparam("cachedb_local", "cache_collections", "a/r") modparam("cachedb_local", "cache_collections", "b/r = 4")
            """)
        #expect(settings.items(of: "dialog.profiles_no_value", suffix: "/b") == ["b"])
        #expect(settings.value("dialog.hash_size") == "16" && settings.sharedCollections == ["a", "b"])
    }

    @Test(arguments: [
        ("(usrloc)", true), ("USRLOC", true), ("auth_db|usr.*", true), ("^(us|xy)r[k-m]o?c+$", true), (".*", true),
        ("usr", false),
        ("[^u].*", false), ("((((((.*)*)*)*)*)*)x", false),
    ])
    func `the module of a parameter is a regular expression`(pattern: String, matches: Bool) {
        let settings = read("loadmodule \"usrloc.so\" modparam(\"\(pattern)\", \"use_domain\", 1)")
        #expect(settings.value("usrloc.use_domain") == (matches ? "1" : ""))
    }

    @Test func `a list of modules does not reach one that is loaded later`() {
        let settings = read(
            #"loadmodule "auth_db.so" modparam("auth_db|usrloc", "use_domain", 1) loadmodule "usrloc.so""#)
        #expect(settings.value("usrloc.use_domain") == "" && settings.orderFaults.isEmpty)
    }

    @Test(arguments: [
        ("log_level=3 socket = UDP : 10.0.0.1 : 5070 udp_workers=2", ["udp:10.0.0.1:5070"]),
        ("socket=udp:10.0.0.1:5060-5061, 5080", ["udp:10.0.0.1:5060", "udp:10.0.0.1:5061", "udp:10.0.0.1:5080"]),
        (
            "socket=tls:*\nlisten=wss:eth0\nsocket=bins:\"Sip-1.test\"",
            ["tls:*:5061", "wss:eth0:443", "bins:sip-1.test:5556"]
        ),
        ("socket=bin:10.0.0.1 modparam(\"proto_bin\", \"bin_port\", 5599)", ["bin:10.0.0.1:5599"]),
        ("socket=udp:[2001:DB8:0::1] socket=bond:both {\"udp:a:1\", \"udp:b:1\"}", ["udp:[2001:db8::1]:5060"]),
    ])
    func `a socket is what the server makes of its line`(text: String, sockets: [String]) {
        #expect(read(text).listening?.map(\.text) == sockets)
    }

    @Test func `a record finds a socket by its tag, its address or its advertised address`() {
        let settings = read(
            "socket=udp:10.0.0.1:5060 use_workers 2\n  as 192.0.2.1:5070\n  tag sip\nsocket=tcp:eth0:5060")
        let names = [
            "SIP", "other", "udp:192.0.2.1:5070", "udp:10.0.0.2:5060", "tcp:10.0.0.2:5060", "tcp:10.0.0.2:5070",
        ]
        #expect(names.map { settings.hasSocket(named: $0) } == [true, false, true, false, nil, false])
    }

    @Test(arguments: ["{{ ip }}", "<ip>", "MY_IP", "10.0.0.${N}", "@@IP@@", "$IP"])
    func `a placeholder in a socket leaves its other parts known`(host: String) {
        let settings = read("socket=udp:\(host):5060 tag sip\nsocket=bin:10.0.0.1")
        #expect(
            settings.listening == nil
                && settings.possibleSockets?.map(\.replicatedName) == ["bin:10.0.0.1:5555", "sip"])
    }

    @Test func `the names of former releases are read`() {
        let settings = read(
            #"modparam("clusterer", "current_id", 3) modparam("drouting", "status_replication_cluster", 2)"#)
        #expect(settings.node == 3 && settings.shares("drouting") && settings.isBefore(3, 0) == true)
    }

    @Test func `a journal that quotes lines of a configuration is none`() {
        let remedy = "modparam(\"usrloc\", \"location_cluster\", 1)\n"
        for prefix in ["", "Jan 04 10:00:00 sip1 opensips-bin[7]: "] {
            let lines = [
                "the agent has started", "critical  capability-missing", "Set this on node 2:", "    " + remedy,
            ]
            #expect(!ScriptReader.recognises(Array(lines.map { prefix + $0 }.joined(separator: "\n").utf8)))
        }
        #expect(ScriptReader.recognises(Array(remedy.utf8)))
    }

    @Test func `a secret does not leave its host`() {
        let settings = read(#"modparam("topology_hiding", "th_callid_passwd", "hush")"#)
        #expect(!"\(settings.withoutSecrets)".contains("hush") && settings.withoutSecrets.obstacle == nil)
    }
}
