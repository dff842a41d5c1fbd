import BINMessages
import ServerFacts
import Testing

@testable import BINAnalysis

/// The settings of a pair that do not take effect as they are written.
@Suite struct EffectiveSettingsTests {
    /// - Parameter modules: a line per module, with its name and its parameters. `#` stands for the node id.
    private func script(_ node: Int, _ modules: String, route: String = "", address: Int = 50) -> String {
        let lines = "proto_bin\nclusterer my_node_id=#\n\(modules)".split(separator: "\n")
        let settings = lines.map { $0.split(separator: " ") }.flatMap { words in
            ["loadmodule '\(words[0]).so'"]
                + words.dropFirst().map {
                    "modparam('\(words[0])', '\($0.replacing("=", with: "', ", maxReplacements: 1)))"
                }
        }
        return (["socket=udp:10.0.0.\(address):5060", "socket=bin:10.0.0.#:5555"] + settings + ["route { \(route) }"])
            .joined(separator: "\n").replacing("#", with: "\(node)")
    }

    private func pair(_ modules: String, route: String = "", release: Release? = Release(3, 6, 8)) -> ObservedCluster {
        ObservedCluster(scripts: [1, 2].map { script($0, modules, route: route) }, release: release)
    }

    private func texts(_ cluster: ObservedCluster) -> [String] {
        cluster.faults.map { "\($0.severity): \($0.summary) \($0.remedy)" }
    }

    @Test(
        arguments: [
            ("dialog default_timeot=5", Release(3, 6, 8), "The nearest name is default_timeout."),
            ("dialog default_timeout='5'", Release(3, 6, 8), "has a text, but takes a number"),
            ("usrloc nat_bflag=3", Release(3, 6, 8), "has a number, but takes a text"),
            ("usrloc db_mode=0", Release(4, 0, 1), "Its successor is working_mode_preset."),
            ("usrloc replicate_contacts_to=1", Release(3, 4, 18), "Its successor is location_cluster."),
            ("usrloc ha_cluster=1", Release(3, 4, 18), "it exists from 3.6.0 on"),
            ("registrar use_domain=1", Release(3, 6, 8), "It exists in drouting and usrloc."),
            ("usrloc hash_sise=9", nil, "The nearest name is hash_size."),
        ] as [(String, Release?, String)])
    func `a parameter that the release refuses is named with its replacement`(
        line: String, release: Release?, words: String
    ) {
        let found = texts(pair(line, release: release)).filter { $0.contains("parameter") || $0.contains("takes a") }
        #expect(found.count == 1 && found.allSatisfy { $0.hasPrefix("critical") && $0.contains(words) }, "\(found)")
    }

    @Test func `a release that is newer than the table may have added a parameter`() {
        #expect(pair("dialog invented=5", release: Release(3, 6, 40)).faults.map(\.severity) == [.notice])
        #expect(pair("dialog default_timeout=5", release: Release(3, 6, 40)).faults.isEmpty)
    }

    private static let phones = "usrloc location_cluster=1 "
    private static let preset = phones + "working_mode_preset='full-sharing-cluster'"
    private static let stored =
        phones + "cluster_mode='full-sharing' restart_persistency='load-from-sql' sql_write_mode='write-back'"
    private static let calls = "dialog dialog_replication_cluster=1 "
    private static let url = " db_url='mysql://sip:hush@10.0.0.9/sip'"

    @Test(arguments: [
        (preset + " sql_write_mode='write-back'", "", "overrules its sql_write_mode"),
        (stored + url, "", "writes the phones of other nodes to the SQL table"),
        (calls + "db_mode=2" + url, "", "same SQL table"),
        (calls + "profiles_no_value='all'", "set_dlg_profile('all/b');", "declares it as all"),
        (calls, "create_dialog(); set_dlg_sharing_tag('vip');", "which no node declares"),
        (calls + "\npua\npua_dialoginfo", "", "pua has no cluster_id"),
        ("presence cluster_id=1 cluster_federation_mode='full-sharing'" + url, "", "has no cluster_be_active_shtag"),
    ])
    func `a setting without its effect is a warning`(modules: String, route: String, words: String) {
        let cluster = pair(modules, route: route)
        #expect(texts(cluster).contains { $0.hasPrefix("warning") && $0.contains(words) }, "\(texts(cluster))")
        #expect(!"\(cluster.findings()) \(cluster.configurations)".contains("hush"))
    }

    @Test(arguments: [
        preset + " sql_write_mode='none'", stored + url + " skip_replicated_db_ops=1",
        stored + " db_url='mysql://sip:hush@localhost/sip'", calls + "db_mode=2 table_name='dialog#'" + url,
        calls + "db_mode=0" + url,
    ])
    func `settings that take effect are no finding`(modules: String) {
        #expect(texts(pair(modules)) == [])
    }

    @Test func `a seed that is its own neighbour loses its flag`() {
        let scripts = [1, 2].map { node in
            script(node, "clusterer db_mode=0")
                + "\nmodparam('clusterer', 'my_node_info', 'cluster_id=1, url=bin:10.0.0.\(node):5555, flags=seed')"
                + [1, 2].map {
                    "\nmodparam('clusterer', 'neighbor_node_info', 'cluster_id=1, node_id=\($0), url=bin:10.0.0.\($0):5555')"
                }.joined()
        }
        let found = texts(ObservedCluster(scripts: scripts))
        #expect(found.contains { $0.hasPrefix("warning") && $0.contains("its own neighbour") }, "\(found)")
    }

    @Test(arguments: [3, 4]) func `each site may have a sharing tag of its own`(files: Int) {
        let scripts = (1...files).map { node in
            let tag = node < 3 ? "east" : "west"
            return script(
                node, "clusterer sharing_tag='\(tag)/1=backup'\n\(Self.calls)",
                route: "create_dialog(); set_dlg_sharing_tag('\(tag)');", address: node < 3 ? 50 : 60)
        }
        #expect(ObservedCluster(scripts: scripts).faults.filter { $0.severity > .notice }.map(\.summary) == [])
    }

    @Test func `a tag that is declared active is advice with the loss that it risks`() {
        let scripts = [1, 2].map { script($0, "clusterer sharing_tag='vip/1=\($0 == 1 ? "active" : "backup")'") }
        let findings = ObservedCluster(scripts: scripts, release: Release(3, 6, 11)).findings()
        #expect(findings.map(\.rule) == ["declared-owner"] && findings.allSatisfy { $0.has(.advice) })
        #expect(findings.first?.effect.contains("deletes the running calls") == true)
        #expect(pair("clusterer sharing_tag='vip/1=backup'", release: Release(3, 6, 11)).findings().isEmpty)
    }
}
