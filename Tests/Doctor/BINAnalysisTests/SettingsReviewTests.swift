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
        ObservedCluster(
            scripts: [1, 2].map { nodes.contains($0) ? script($0).replacing(old, with: new) : script($0) },
            release: release)
    }

    @Test(arguments: [
        ("route {", #"modparam("usrloc", "pinging_mode", "Cooperation") route {"#),
        ("route {", #"modparam("dialog", "hash_size", 5000) route {"#),
        ("route {", #"modparam("ratelimit", "default_algorithm", "taildrop") route {"#),
        ("route {", #"modparam("topology_hiding", "th_contact_encode_passwd", "ToPoCtPaSS") route {"#),
        ("full-sharing-cluster", "FULL-SHARING-CLUSTER"), (#""use_domain", 1"#, #""use_domain", 2"#),
        (#""gw/b", 10"#, #""gw/b", 10, "TailDrop""#), (#"save("location")"#, #"lookup("location")"#),
        ("tag sip", "tag SIP"), (":5555\n", ":5555,5556\n"),
        ("a/b; b/b", "b/b;a/b;own"), ("= 4", "= 9"), ("route {", "modparam(\"dialog\", \"hash_size\", 4096)\nroute {"),
        (
            #""working_mode_preset", "full-sharing-cluster")"#,
            #""cluster_mode", "full-sharing") modparam("usrloc", "restart_persistency", "sync-from-cluster")"#
        ),
    ])
    func `another way to write the same is no difference`(old: String, new: String) {
        let cluster = cluster(old, new)
        #expect(cluster.faults.map(\.summary) == [])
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
        let findings = cluster(old, new).faults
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
        ("full-sharing-cluster", "single-instance-no-db", "the mode of a single server"),
        ("full-sharing-cluster", "sharing", "unknown value sharing"),
        (#""dialog_replication_cluster", 1"#, #""dialog_replication_cluster", 2"#, "cluster 2"),
        (#""pipe_replication_cluster", 1"#, #""hash_size", 4"#, "no pipe_replication_cluster"),
        ("route {", #"modparam("usrloc", "db_mode", 2) route {"#, "both a db_mode and"),
        ("gw/b", "gw", "no pipe in rl_check() has the suffix /b"),
        (#"save("location")"#, #"save("location", , , "vip")"#, "pinging_mode of usrloc is cooperation"),
        (#"loadmodule "clusterer.so""#, "", "need the module clusterer"),
        (#""location_cluster", 1"#, #""hash_size", 4"#, "no location_cluster"),
        (
            #""working_mode_preset", "full-sharing-cluster")"#,
            #""cluster_mode", "full-sharing") modparam("usrloc", "restart_persistency", "load-from-sql")"#, "no db_url"
        ),
        (" t_anycast_replicate();", "", "never calls t_anycast_replicate"),
    ])
    func `a feature that lacks a setting on all nodes is named`(old: String, new: String, words: String) {
        let summaries = cluster(old, new, in: [1, 2]).faults.map(\.summary)
        #expect(!summaries.isEmpty && summaries.allSatisfy { $0.contains(words) }, "\(summaries)")
    }

    @Test(arguments: [
        ("socket=bin:10.0.0.2:5555\n", "the socket bin:10.0.0.2:5555 stands after my_node_info"),
        (#"modparam("clusterer", "db_mode", 0)"#, "my_node_info stands before db_mode 0"),
        (#"modparam("clusterer", "my_node_id", 2)"#, "no my_node_id stands before it"),
        (#"loadmodule "dialog.so""#, "a modparam of dialog stands before the loadmodule"),
    ])
    func `a line that stands too late is named`(line: String, words: String) {
        let late = script(2).replacing(line, with: "").replacing("route {", with: line + "\nroute {")
        let first = ObservedCluster(scripts: [script(1), late]).faults.first
        #expect(first?.severity == .critical && first?.place.node == 2 && first?.summary.contains(words) == true)
    }

    @Test(arguments: ["bin:*:5555", "bin:0.0.0.0:5555", "bin:eth0:5555"])
    func `the own URL must be written like a socket`(socket: String) {
        let old = "socket=bin:10.0.0.2:5555"
        #expect(
            cluster(old, "socket=\(socket)").faults.map(\.effect) == ["The server does not start with this file."])
        #expect(cluster(old, "socket=\(socket) as 10.0.0.2:5555").faults.isEmpty)
    }

    @Test func `a fault is found among placeholders and missing includes`() {
        func findings(_ head: String, _ tail: String, without old: String) -> [String] {
            let scripts = [script(1), script(2).replacing(old, with: "")].map { text in
                head
                    + text.replacing("10.0.0.50", with: "{{ vip }}").replacing(
                        #""location_cluster", 1"#, with: #""location_cluster", ID_OF_CLUSTER"#) + tail
            }
            return ObservedCluster(scripts: scripts).faults.map { "\($0.severity) \($0.rule)" }
        }
        let include = "\ninclude_file \"gone.cfg\"\n"
        let domain = #"modparam("usrloc", "use_domain", 1)"#
        #expect(findings(include, include, without: "nothing") == [])
        #expect(findings(include, "", without: domain) == ["critical different-settings"])
        #expect(findings("", include, without: domain) == ["notice different-settings"])
        let cluster = #"modparam("usrloc", "location_cluster", 1)"#
        #expect(findings("", include, without: cluster) == ["notice capability-missing", "notice wrong-setting"])
    }

    @Test func `what a preprocessor decides is not checked, and is no finding`() {
        let cluster = cluster(#"modparam("usrloc", "use_domain", 1)"#, #"include_file "domain.cfg""#)
        #expect(cluster.faults.isEmpty && cluster.scopeOfFiles.contains("Parts of 2.cfg were not read"))
        #expect(
            cluster.verdict(beside: []).blindSpots(of: [.settings]).contains {
                $0.contains("node 2, because the include in line")
            })
    }

    @Test func `in former releases, pipes and collections are shared without a suffix`() {
        for (old, new) in [("gw/b", "gw"), ("default/r", "default")] {
            #expect(cluster(old, new, in: [1, 2], release: Release(3, 2, 19)).faults.isEmpty)
        }
    }

    @Test func `a default that depends on an unknown release is only a notice`() {
        #expect(
            cluster(#"modparam("usrloc", "use_domain", 1)"#, "", release: nil).faults.map(\.severity) == [.notice])
        #expect(cluster(#"modparam("usrloc", "use_domain", 1)"#, "", release: Release(4, 0, 1)).faults.isEmpty)
    }
}
