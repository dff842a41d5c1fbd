import BINCapture
import BINMessages
import ServerFacts
import Testing

@testable import BINAnalysis

@Suite struct SettingsReviewTests {
    private func script(_ node: Int) -> String {
        """
        socket=udp:10.0.0.\(node):5060 tag sip
        socket=udp:10.0.0.50:5060 anycast
        socket=bin:10.0.0.\(node):5555
        \(["proto_bin", "clusterer", "ratelimit", "usrloc", "dialog", "tm", "nathelper", "cachedb_local", "topology_hiding"].map { "loadmodule \"\($0).so\"" }.joined(separator: "\n"))
        modparam("clusterer", "db_mode", 0)
        modparam("clusterer", "my_node_id", \(node))
        modparam("clusterer", "my_node_info", "cluster_id=1, url=bin:10.0.0.\(node):5555\(node == 1 ? ", flags=seed" : "")")
        modparam("clusterer", "neighbor_node_info", "cluster_id=1, node_id=\(3 - node), url=bin:10.0.0.\(3 - node):5555")
        modparam("clusterer", "sharing_tag", "vip/1=\(node == 1 ? "active" : "backup")")
        modparam("usrloc", "working_mode_preset", "full-sharing-cluster")
        modparam("usrloc", "location_cluster", 1)
        modparam("usrloc", "use_domain", 1)
        modparam("dialog", "dialog_replication_cluster", 1)
        modparam("dialog", "profile_replication_cluster", 1)
        modparam("dialog", "profiles_no_value", "a/b; b/b")
        modparam("ratelimit", "pipe_replication_cluster", 1)
        modparam("tm", "tm_replication_cluster", 1)
        modparam("nathelper|cachedb_local", "cluster_id", 1)
        modparam("nathelper", "cluster_sharing_tag", "vip")
        modparam("cachedb_local", "cache_collections", "default/r = 4")
        modparam("topology_hiding", "th_callid_passwd", "hush")
        route { save("location"); t_anycast_replicate(); set_dlg_sharing_tag("vip"); rl_check("gw/b", 10); }
        """
    }

    /// Returns the cluster of two files, of which one or both have a text replaced.
    private func cluster(_ old: String, _ new: String, in nodes: Set<Int> = [2], release: Release? = Release(3, 6, 8))
        -> ObservedCluster
    {
        var cluster = ObservedCluster(period: .init(nanosecondsSinceEpoch: 0) ... .init(nanosecondsSinceEpoch: 0))
        cluster.configurations = [1, 2].map { node in
            let text = nodes.contains(node) ? script(node).replacing(old, with: new) : script(node)
            var settings = ScriptReader.settings(in: Array(text.utf8), at: "\(node).cfg") {
                (_, _) throws(ScriptReader.Unreadable) in
                throw ScriptReader.Unreadable("it is missing")
            }
            settings.release = release
            return settings
        }
        return cluster
    }

    @Test(arguments: [
        ("a/b; b/b", "b/b;a/b;own"), ("= 4", "= 9"), ("route {", "modparam(\"dialog\", \"hash_size\", 4096)\nroute {"),
        (
            #""working_mode_preset", "full-sharing-cluster")"#,
            #""cluster_mode", "full-sharing") modparam("usrloc", "restart_persistency", "sync-from-cluster")"#
        ),
    ])
    func `another way to write the same is no difference`(old: String, new: String) {
        let cluster = cluster(old, new)
        #expect(cluster.findings().map(\.summary) == [])
        #expect(cluster.verdict(beside: []).entries.map(\.state) == [.works, .works])
    }

    @Test(arguments: [
        (#""use_domain", 1"#, #""use_domain", 0"#, "critical different-settings", "0 on node 2; 1 on node 1"),
        (#"modparam("usrloc", "use_domain", 1)"#, "", "critical different-settings", "use_domain of usrloc"),
        (
            #""dialog_replication_cluster", 1"#, #""dialog_replication_cluster", 0"#, "critical capability-missing",
            "not on node 2"
        ),
        (#"save("location")"#, #"save("aliases")"#, "critical different-settings", "aliases on node 2"),
        ("a/b; b/b", "a/b; b", "warning different-settings", "a/b on node 2"),
        (" tag sip", "", "warning foreign-dialog-socket", "no socket like"),
        ("tag sip", "tag phones", "warning foreign-dialog-socket", "tag phones"),
        (" anycast\n", "\n", "critical wrong-setting", "lacks the flag anycast on node 2"),
        ("10.0.0.1:5555", "10.0.0.1:5556", "critical wrong-url", "looks for node 1 at bin:10.0.0.1:5556"),
        (#""my_node_id", 2"#, #""my_node_id", 1"#, "critical duplicate-node-id", "1.cfg and 2.cfg"),
        ("=backup", "=active", "warning wrong-setting", "each start as the owner"),
        (
            "route {", "modparam(\"dialog\", \"replicate_profiles_timer\", 15000)\nroute {", "warning wrong-setting",
            "every 15000 ms"
        ),
        (#""gw/b", 10"#, #""gw/b", 20"#, "warning different-settings", "gw/b 20 on node 2"),
        (#""gw/b", 10"#, #""gw", 10"#, "warning different-settings", "none on node 2"),
        ("socket=bin:10.0.0.2:5555\n", "", "critical wrong-setting", "socket"),
        (#"loadmodule "proto_bin.so""#, "", "critical wrong-setting", "proto_bin"),
        ("vip/1=", "vip/2=", "warning wrong-setting", "vip"), ("vip/1=", "vpi/1=", "warning wrong-setting", "vpi"),
        (#"_tag("vip")"#, #"_tag("vpi")"#, "warning wrong-setting", "vpi"),
        ("hush", "other", "critical different-settings", "secret 1 on node 2"),
    ])
    func `a difference is named`(old: String, new: String, first: String, words: String) {
        let findings = cluster(old, new).findings()
        #expect(findings.first.map { "\($0.severity) \($0.rule)" } == first)
        #expect(findings.contains { $0.summary.contains(words) }, "\(findings.map(\.summary))")
        #expect(!"\(findings)".contains("hush"))
    }

    @Test(arguments: [
        (", flags=seed", "", "No node has the flag seed"),
        (#"_tag", "vip")"#, #"_tag", "vpi")"#, "but the declared one is vip"),
        ("default/r", "default", "no collection with /r"),
        (#""profile_replication_cluster", 1"#, #""hash_size", 4096"#, "profiles with /b"),
        (#" set_dlg_sharing_tag("vip");"#, "", "no set_dlg_sharing_tag"),
        (#""location_cluster", 1"#, #""hash_size", 4"#, "no location_cluster"),
        (" t_anycast_replicate();", "", "never calls t_anycast_replicate"),
    ])
    func `a feature that lacks a setting on all nodes is named`(old: String, new: String, words: String) {
        let summaries = cluster(old, new, in: [1, 2]).findings().map(\.summary)
        #expect(!summaries.isEmpty && summaries.allSatisfy { $0.contains(words) }, "\(summaries)")
    }

    @Test func `what a preprocessor decides is not checked, and is no finding`() {
        let cluster = cluster(#"modparam("usrloc", "use_domain", 1)"#, #"include_file "domain.cfg""#)
        #expect(cluster.findings().isEmpty && cluster.scopeOfFiles.contains("Parts of 2.cfg were not read"))
        #expect(
            cluster.verdict(beside: []).blindSpots(of: [.settings]).contains {
                $0.contains("node 2, because the include in line")
            })
    }

    @Test func `a default that depends on an unknown release is only a notice`() {
        #expect(
            cluster(#"modparam("usrloc", "use_domain", 1)"#, "", release: nil).findings().map(\.severity) == [.notice])
        #expect(cluster(#"modparam("usrloc", "use_domain", 1)"#, "", release: Release(4, 0, 1)).findings().isEmpty)
    }
}
