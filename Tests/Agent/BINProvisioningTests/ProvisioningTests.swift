import BINCluster
import BINMessages
import BINProvisioning
import BINWire
import Foundation
import Testing

#if SQLite
    import SQLiteFile
#endif

@Suite struct ProvisioningTests {
    @Test func `the hash size of dialogs is a positive number`() throws {
        #expect(try Provisioning(yaml: Array("dialog-hash-size: 32768".utf8)).dialogHashSize == 32768)
        #expect(throws: ProvisioningError.self) { try Provisioning(yaml: Array("dialog-hash-size: 0".utf8)) }
    }

    @Test func `a YAML file can set every option of a member`() throws {
        let member = try Provisioning(
            yaml: Array(
                """
                cluster: 3
                id: 9
                listen: bin:10.0.0.9:5599
                release: 4.0
                sip-address: sip:10.0.0.9
                priority: 20
                ping-retries: 2
                closed: yes
                seed: true
                nodes:
                  - id: 1
                    url: bin:10.0.0.1:5555
                    release: 4.0.1
                    addresses: [10.0.1.1, "2001:db8::1"]
                  - {id: 2, url: "bin:[2001:db8::2]", priority: 7, enabled: off}
                capabilities:
                  - dialog-dlg-repl
                  - name: usrloc-contact-repl
                    serve: true
                    sync: true
                    donors: [1]
                    silence-limit: 40
                tags:
                  - vip
                  - name: backup
                    active: true
                bridges-in:
                  - {cluster: 5, addresses: [10.5.0.1], capabilities: [ratelimit-pipe-repl]}
                bridges-out:
                  - {cluster: 6, tag: vip, urls: ["bin:10.6.0.1:5555"]}
                permissions:
                  commands: [get_statistics]
                  yield-tags: true
                """.utf8)
        ).member()
        #expect(member.cluster == 3 && member.node == 9 && member.url.description == "bin:10.0.0.9:5599")
        #expect(member.release == Release("4.0") && member.sipAddress == "sip:10.0.0.9" && member.priority == 20)
        #expect(member.pingRetries == 2 && !member.discoversNodes && member.isSeed)
        #expect(member.nodes.map(\.node) == [1, 2])
        #expect(member.nodes[0].release == Release(4, 0, 1) && member.nodes[0].addresses.count == 2)
        #expect(member.nodes[1].url.port == 5555 && member.nodes[1].priority == 7 && !member.nodes[1].isEnabled)
        #expect(member.capabilities.map(\.name) == [WireName("dialog-dlg-repl"), WireName("usrloc-contact-repl")])
        #expect(!member.capabilities[0].isAnnounced && member.capabilities[1].isAnnounced)
        #expect(member.capabilities[1].servesSync && member.capabilities[1].donors == [1])
        #expect(member.capabilities[1].silenceLimit == .seconds(40))
        #expect(
            member.tags == [TagConfiguration(WireName("vip")), TagConfiguration(WireName("backup"), isActive: true)])
        #expect(member.bridgesIn.first?.sourceCluster == 5 && member.bridgesOut.first?.destinationCluster == 6)
        #expect(member.permissions.yieldsTags && member.permissions.commands == [WireName("get_statistics")])
        _ = try ClusterMember(member)
    }

    @Test(
        arguments: [
            ("", "the file is empty"), ("- 1", "line 1: a file must consist of lines with key: value"),
            ("cluster: 0", "line 1: a number from 1 to 2147483647 is expected"),
            ("cluster: 1\ncluster: 2", "line 2: duplicate key 'cluster'"),
            ("id: 1\nidd: 2", "line 2: unknown key 'idd'"),
            ("listen: udp:1.2.3.4:5", "line 1: the address of a node is expected"),
            ("release: 1.9", "line 1: a release of OpenSIPS"),
            ("nodes:\n  - id: 3", "line 2: a node needs id and url"), ("nodes: 7", "line 1: a list is expected"),
            ("seed: maybe", "line 1: true or false"), ("tags: ['']", "line 1: a name of 1 to"),
            ("nodes: [", "line 2: "), ("a: &x [*x]", "line 1: aliases are not supported"),
            ("id: 1\n---\nid: 2", "line 2: only one document"), ("id: 1\nlisten: \u{1}", "line 2: control characters"),
            ("id: " + String(repeating: "[", count: 5000), "line 1: more than 16 levels of nesting"),
            ("tags: [" + String(repeating: "a,", count: 1025) + "]", "line 1: the list has more than 1024 entries"),
            ("bridges-out: [{cluster: 2}]", "needs cluster, tag and urls"),
            ("? [a]\n: 1", "line 1: a key is expected"),
            ("id: 1\nnode:\n  - id: 2", "line 2: unknown key 'node': did you mean 'nodes'?"),
            ("nodes:\n  - URL: x", "line 2: unknown key 'URL': did you mean 'url'?"),
            ("tags:\n  - colour: x", "line 2: unknown key 'colour': the keys here are name and active"),
            ("nodes:\n\t- id: 1", "line 2: the line is indented with a tab"),
            ("id: 1\n\u{A0}seed: true", "line 2: unknown key '\u{A0}seed': it contains a special space"),
            ("id:\u{A0}1\nseed: true", "line 1: a no-break space follows the colon"),
            ("```yaml\nid: 1", "line 1: ``` belongs to Markdown"),
            ("heal: on\n  restore: all", "line 2: 'restore' is indented below 'heal'"),
            ("heal: on\n  restore: all", "write heal: {mode: on, restore: all}"),
            ("heal: 'on' # now\r\n\r\n  restore: all\r\n", "write heal: {mode: 'on', restore: all}"),
            ("heal: on\r  restore: all\r", "write heal: {mode: on, restore: all}"),
            ("heal:\n  restore:\u{A0} all", "line 2: a no-break space follows the colon"),
            ("// exported\n{\n  \"id\": 1\n}", "line 1: a comment begins with #"),
            ("heal: report\n  restore: all", "write heal: {mode: report, restore: all}"),
            ("notify: page\n  timeout: 5", "write notify: {command: page, timeout: 5}"),
            ("tags:\n  - name: vip\n     preference: [1]", "line 3: 'preference' is indented below 'name'"),
            (#"notify: curl -d '{"text": "down"}' https://example.org"#, "line 1: a value with ': ' needs quotes"),
            ("tags:\n  - name: vip\n    started: logger up:", "line 3: a value with ': ' needs quotes"),
            (#"notify: "/opt/my tool" --all"#, #"a value that begins with " needs quotes"#),
            ("agent:\n  http: [::1]:5580", "line 2: a value that begins with [ needs quotes"),
            ("notify: @page", "a value that begins with @ needs quotes"),
            (#"{"notify": "\ud83d alone"}"#, "line 1: found invalid Unicode"),
            ("closed:", "line 1: true or false is expected, but the value is missing"),
        ] as [(String, String)])
    func `an invalid line is reported with its number`(text: String, words: String) {
        let error = #expect(throws: ProvisioningError.self) { try Provisioning(yaml: Array(text.utf8)) }
        #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
    }

    @Test(arguments: [
        (#"{"notify": "logger 🚨 alarm"}"#, "logger 🚨 alarm"), (#"notify: "a \U0001F6A8\u00e9""#, "a 🚨é"),
        (#"notify: printf '\ud83d\udea8'"#, #"printf '\ud83d\udea8'"#),
        (#"{"notify": "a \\ud83d\\udea8"}"#, #"a \ud83d\udea8"#),
        ("notify: |-\n  curl -d '{\"text\": \"down\"}'\n", #"curl -d '{"text": "down"}'"#),
    ])
    func `escapes count only between double quotes`(text: String, command: String) throws {
        #expect(try Provisioning(yaml: Array(text.utf8)).notify?.command == command)
    }

    @Test(arguments: [
        ("id: 1\nlisten: bin:1.1.1.1\nrelease: 3.4", "the id of the cluster is missing"),
        ("cluster: 1\nlisten: bin:1.1.1.1\nrelease: 3.4", "the id of this node is missing"),
        ("cluster: 1\nid: 4\nrelease: 3.4", "the address of node 4 is missing"),
        ("cluster: 1\nid: 4\nlisten: bin:1.1.1.1", "the release of the cluster is missing"),
    ])
    func `a missing setting is reported`(text: String, words: String) throws {
        let told = try Provisioning(yaml: Array(text.utf8))
        let error = #expect(throws: ProvisioningError.self) { try told.member() }
        #expect(error?.description.contains(words) == true)
    }

    @Test(arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
    func `upper case, empty lists and the marks of editors are understood`(encoding: String.Encoding) throws {
        let text =
            "\u{FEFF}listen: BIN:10.0.0.9\r\nclosed: True\r\nseed: NO\r\ntags:\r\n# - vip\r\nmi:\r\nnodes: ~\r\npermissions:"
        let told = try Provisioning(yaml: Array(try #require(text.data(using: encoding))))
        #expect(told.url == BINEndpoint(host: "10.0.0.9") && told.isClosed == true && told.isSeed == false)
        #expect(told.tags.isEmpty && told.nodes.isEmpty && told.management.isEmpty)
    }

    @Test func `a missing, oversized or non-UTF-8 file is refused with its path`() throws {
        let path = NSTemporaryDirectory() + "provisioning-\(UUID().uuidString).yaml"
        defer { try? FileManager.default.removeItem(atPath: path) }
        func error(_ content: [UInt8]?) -> String {
            if let content { _ = FileManager.default.createFile(atPath: path, contents: Data(content)) }
            do throws(ProvisioningError) {
                _ = try ProvisioningFile(path: path).read(cluster: 1, node: 1, release: Release(4, 0, 1))
                return ""
            } catch {
                return error.description
            }
        }
        #expect(error(nil) == "\(path): the file cannot be read: No such file or directory")
        #expect(error("id: 1\n# caf".utf8 + [0xE9, 10, 10]) == "\(path): line 2: invalid trailing UTF-8 octet")
        #expect(error([]) == "\(path): the file is empty")
        #expect(
            error([UInt8](repeating: 35, count: ProvisioningFile.longest + 1)).contains("more than 1048576 bytes"))
        #if !SQLite
            #expect(error(Array("SQLite format 3\0".utf8)).contains("--traits SQLite"))
        #endif
    }
}

#if SQLite
    @Suite struct ClustererTableTests {
        private let path = NSTemporaryDirectory() + "clusterer-\(UUID().uuidString).db"

        private func write(_ statements: [String]) throws {
            try SQLiteFile(path: path, .writing, patience: 0).write { database in
                for statement in statements { try database.execute(statement) }
            }
        }

        private func read(_ release: Release, node: Int32 = 9) throws(ProvisioningError) -> Provisioning {
            try ProvisioningFile(path: path).read(cluster: 1, node: node, release: release)
        }

        /// The tables as OpenSIPS creates them.
        private static let version4 = [
            "CREATE TABLE version (table_name CHAR(32) NOT NULL, table_version INTEGER DEFAULT 0 NOT NULL)",
            "INSERT INTO version VALUES ('clusterer', 4)",
            """
            CREATE TABLE clusterer (id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL, cluster_id INTEGER NOT NULL,
            node_id INTEGER NOT NULL, url CHAR(64) NOT NULL, state INTEGER DEFAULT 1 NOT NULL,
            no_ping_retries INTEGER DEFAULT 3 NOT NULL, priority INTEGER DEFAULT 50 NOT NULL, sip_addr CHAR(64),
            flags CHAR(64), description CHAR(64))
            """,
            "INSERT INTO clusterer VALUES (1, 1, 9, 'bin:10.0.0.9:5555', 1, 4, 30, 'sip:10.0.0.9', 'seed', 'us')",
            "INSERT INTO clusterer VALUES (2, 1, 2, 'bin:10.0.0.2:5555', 0, 5, 40, NULL, NULL, NULL)",
            "INSERT INTO clusterer VALUES (3, 1, 1, 'BIN:10.0.0.1', 1, 3, 50, 'sip:10.0.0.1', NULL, NULL)",
            "INSERT INTO clusterer VALUES (4, 2, 1, 'bin:10.9.0.1:5555', 1, 3, 50, NULL, NULL, NULL)",
        ]

        @Test func `version 4 of the clusterer table is read as OpenSIPS reads it`() throws {
            defer { try? FileManager.default.removeItem(atPath: path) }
            try write(Self.version4)
            let told = try read(Release(3, 4, 18))
            let member = try told.member()
            #expect(member.url.description == "bin:10.0.0.9:5555" && member.isSeed && member.priority == 30)
            #expect(member.sipAddress == "sip:10.0.0.9" && member.pingRetries == 4 && !member.discoversNodes)
            #expect(member.nodes.map(\.node) == [1, 2] && member.nodes.map(\.isEnabled) == [true, false])
            #expect(member.nodes[1].priority == 40 && member.nodes[1].pingRetries == 5)
            #expect(member.nodes[0].url.port == 5555)
            // Before 3.2 the state of other nodes is ignored.
            let old = try read(Release(3, 1, 17)).member()
            #expect(old.nodes.map(\.isEnabled) == [true, true] && !old.discoversNodes)
        }

        @Test func `version 2 of the clusterer table is read`() throws {
            defer { try? FileManager.default.removeItem(atPath: path) }
            try write([
                "CREATE TABLE version (table_name CHAR(32) NOT NULL, table_version INTEGER DEFAULT 0 NOT NULL)",
                "INSERT INTO version VALUES ('clusterer', 2)",
                """
                CREATE TABLE clusterer (id INTEGER PRIMARY KEY, cluster_id INTEGER, node_id INTEGER, url CHAR(64),
                state INTEGER DEFAULT 1, ls_seq_no INTEGER DEFAULT 0, top_seq_no INTEGER DEFAULT 0,
                no_ping_retries INTEGER DEFAULT 3, priority INTEGER DEFAULT 50, sip_addr CHAR(64), description CHAR(64))
                """,
                "INSERT INTO clusterer (cluster_id, node_id, url) VALUES (1, 9, 'bin:10.0.0.9:5555')",
                "INSERT INTO clusterer (cluster_id, node_id, url) VALUES (1, 4, 'bin:10.0.0.4:5555')",
            ])
            let member = try read(Release(2, 3, 6)).member()
            #expect(member.nodes.map(\.node) == [4] && !member.isSeed && member.priority == 50)
        }

        @Test func `the bridges of 4.0 are read from their table`() throws {
            defer { try? FileManager.default.removeItem(atPath: path) }
            try write(
                Self.version4 + [
                    "CREATE TABLE clusterer_bridge (id INTEGER PRIMARY KEY, cluster_a INTEGER, cluster_b INTEGER, "
                        + "send_shtag CHAR(32), dst_node_csv BLOB)",
                    "INSERT INTO clusterer_bridge VALUES (1, 1, 7, 'edge', 'bin:10.7.0.1:5555, bin:10.7.0.2')",
                ])
            let bridges = try read(Release(4, 0, 1)).bridgesOut
            #expect(bridges.map(\.destinationCluster) == [7] && bridges[0].tag == WireName("edge"))
            #expect(bridges[0].urls.map(\.description) == ["bin:10.7.0.1:5555", "bin:10.7.0.2:5555"])
        }

        @Test(arguments: [
            ("UPDATE version SET table_version = 1", "has version 1; only 2 and 4 are supported"),
            ("DELETE FROM clusterer WHERE node_id = 9", "no row of node 9 in cluster 1"),
            ("UPDATE clusterer SET url = 'udp:x' WHERE node_id = 2", "the url 'udp:x' of node 2"),
            ("UPDATE clusterer SET node_id = 0 WHERE node_id = 2", "a row whose node_id is missing or below 1"),
            ("DROP TABLE clusterer", "the database has no table clusterer"),
            ("ALTER TABLE clusterer RENAME COLUMN sip_addr TO sip", "no column sip_addr"),
        ])
        func `an unusable table is refused with the reason`(statement: String, words: String) throws {
            defer { try? FileManager.default.removeItem(atPath: path) }
            try write(Self.version4 + [statement])
            let error = #expect(throws: ProvisioningError.self) { try read(Release(4, 0, 1)) }
            #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
        }

        @Test func `a damaged database is refused with a short error`() throws {
            defer { try? FileManager.default.removeItem(atPath: path) }
            _ = FileManager.default.createFile(
                atPath: path, contents: Data("SQLite format 3\0".utf8) + Data(repeating: 0x5A, count: 5000))
            let error = #expect(throws: ProvisioningError.self) { try read(Release(4, 0, 1)) }
            #expect(error?.description.contains("not a readable database") == true)
        }
    }
#endif
