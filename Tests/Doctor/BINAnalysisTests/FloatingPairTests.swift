import BINCapture
import BINMessages
import BINWire
import ServerFacts
import Testing

@testable import BINAnalysis

/// The files of two servers with a floating address: the duties of the backup, and the sockets of calls.
@Suite struct FloatingPairTests {
    private static let floating = "socket=udp:10.0.0.50:5060"
    private static let own = "socket=udp:10.0.0.#:5060"
    private static let pings = "nathelper natping_interval=30"
    private static let removal = pings + " remove_on_timeout_bflag='GONE'"
    private static let probes = "dispatcher ds_ping_interval=5 ds_probing_mode=1"
    private static let tagged = " cluster_id=1 cluster_sharing_tag='vip'"

    /// - Parameter modules: a line per module, with its name and its parameters.
    private func pair(
        _ modules: String = "", route: String = "", sockets: String = floating, release: Release? = Release(3, 6, 8)
    ) -> ObservedCluster {
        let scripts = [1, 2].map { node in
            let lines = """
                proto_bin
                clusterer my_node_id=\(node) sharing_tag='vip/1=backup'
                usrloc working_mode_preset='full-sharing-cluster' location_cluster=1
                dialog dialog_replication_cluster=1
                \(modules)
                """
            let settings = lines.split(separator: "\n").map { $0.split(separator: " ") }.flatMap { words in
                ["loadmodule '\(words[0]).so'"]
                    + words.dropFirst().map {
                        "modparam('\(words[0])', '\($0.replacing("=", with: "', ", maxReplacements: 1)))"
                    }
            }
            return ([sockets, "socket=bin:10.0.0.#"] + settings + ["route { save('location'); \(route) }"])
                .joined(separator: "\n").replacing("#", with: "\(node)")
        }
        return ObservedCluster(scripts: scripts, release: release)
    }

    @Test(arguments: [
        (removal, "", Finding.Severity.critical, "nathelper"), (pings, "", .warning, "nathelper"),
        (removal + "\nusrloc pinging_mode='ownership'", "", .critical, "save() names no tag"),
        (removal + tagged, "", .warning, "only its share"),
        (probes + " cluster_id=1", "", .critical, "no cluster_sharing_tag"),
        (probes + tagged, "", .warning, "cluster_probing_mode is all"),
        (probes + tagged + " cluster_probing_mode='distributed'", "", .warning, "distributed"),
        ("drouting" + tagged, "", .warning, "cluster_probing_mode is all"),
        ("load_balancer cluster_sharing_tag='vip'", "", .warning, "no cluster_id"),
        ("load_balancer", "", .notice, "no cluster_id"),
        ("", "create_dialog('Pp');", .critical, "asks for pings"),
        ("", "create_dialog('options-ping-caller');", .critical, "asks for pings"),
        ("", "create_dialog('bye-on-timeout');", .notice, "BYE"), ("uac_registrant", "", .warning, "enable_clustering"),
        ("nat_traversal", "nat_keepalive();", .notice, "keepalives"),
        ("mid_registrar mode=1", "", .notice, "unregisters"),
        (
            "presence cluster_id=1 cluster_federation_mode='full-sharing' fallback2db=1", "handle_subscribe();",
            .notice, "watchers"
        ),
    ])
    func `work that a backup does without the address is one finding`(
        modules: String, route: String, severity: Finding.Severity, words: String
    ) {
        let findings = pair(modules, route: route).faults
        #expect(
            findings.map(\.severity) == [severity] && findings.allSatisfy { $0.summary.contains(words) },
            "\(findings.map(\.summary))")
        let apart = pair(modules, route: route, sockets: Self.own + " tag sip").faults
        #expect(apart.allSatisfy { $0.severity == .notice })
    }

    @Test(arguments: ["nathelper natping_interval=#", "load_balancer probing_interval=#"])
    func `a backup must be able to do the work of the owner`(line: String) {
        func findings(_ intervals: [String]) -> [String] {
            var cluster = pair()
            cluster.configurations = intervals.enumerated().map { index, interval in
                let modules = line.replacing("#", with: interval) + Self.tagged + "\nusrloc pinging_mode='ownership'"
                return pair(modules).configurations[index]
            }
            return cluster.faults.map { "\($0.severity) \($0.place.node ?? 0) \($0.summary.contains("sends no"))" }
        }
        #expect(findings(["30", "0"]) == ["warning 2 true"])
        #expect(findings(["30", "10"]).isEmpty)
    }

    @Test(arguments: [
        (removal + tagged + "\nusrloc pinging_mode='ownership'", ""),
        (probes + tagged + " cluster_probing_mode='By-Shtag'", ""),
        ("dispatcher" + tagged, ""), ("drouting probing_interval=0", ""), ("load_balancer" + tagged, ""),
        ("", "create_dialog('PpB'); set_dlg_sharing_tag('vip');"), ("", "create_dialog();"),
        ("uac_registrant enable_clustering=1", ""), ("nat_traversal" + tagged, "nat_keepalive();"),
    ])
    func `work that follows the tag is no finding`(modules: String, route: String) {
        #expect(pair(modules, route: route).faults.map(\.summary) == [])
    }

    @Test func `probes work from a socket of the backup, from anycast, and in former releases with a tag`() {
        let both = "\(Self.floating)\n\(Self.own) tag inner"
        #expect(pair(Self.probes, sockets: both).faults.count == 1)
        #expect(pair(Self.probes + " ds_probing_sock='inner'", sockets: both).faults.isEmpty)
        #expect(pair(Self.probes, sockets: "\(Self.own) tag inner\n\(Self.floating)").faults.isEmpty)
        #expect(pair(Self.probes, sockets: Self.floating + " anycast").faults.isEmpty)
        #expect(pair(Self.probes + Self.tagged, release: Release(3, 2, 19)).faults.isEmpty)
    }

    @Test func `a private socket weighs as much as the signs that calls use it`() {
        let both = "\(Self.floating)\n\(Self.own)"
        #expect(pair(sockets: both).faults.map(\.severity) == [.notice])
        #expect(
            pair(route: "$socket_out = 'udp:10.0.0.#:5060';", sockets: both).faults.map(\.severity) == [.warning])
        #expect(pair(sockets: both + "\nmhomed=yes").faults.map(\.severity) == [.warning])
        #expect(pair(sockets: Self.own).faults.map(\.severity) == [.critical])
        #expect(pair(sockets: both + " tag inner").faults.isEmpty)
    }

    @Test(arguments: [true, false])
    func `one unusable socket in the packets is certain, with the files or with the address of its node`(hasFiles: Bool)
    {
        var cluster = pair(sockets: "\(Self.floating)\n\(Self.own)")
        if !hasFiles { cluster.configurations = [] }
        for id: Int32 in [1, 2] {
            var node = ObservedCluster.Node(id: id)
            node.lastSign = cluster.end
            node.address = IPAddress(10, hasFiles ? 9 : 0, 0, UInt8(id))
            cluster.nodes[id] = node
        }
        let use = ObservedCluster.SocketUse(first: cluster.end)
        cluster.nodes[1]?.dialogSockets = ["udp:10.0.0.50:5060": use, "udp:10.0.0.1:5060": use]
        let findings = cluster.findings(by: [.foreignDialogSocket])
        #expect(
            findings.map(\.severity) == [.critical] && findings.first?.summary.contains("udp:10.0.0.1:5060") == true)
    }
}
