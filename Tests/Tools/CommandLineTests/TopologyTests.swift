import ArgumentParser
import BINAnalysis
import BINCluster
import BINFormats
import Foundation
import Testing

@testable import opensips_bin

@Suite struct TopologyTests {
    @Test func `the topology of a capture has links, capabilities and the last owner of each tag`() async throws {
        let result = try await Tool.run(["topology", "--json", "\(Tool.captures)/4.0.1/clusterer-mesh3.pcap"])
        #expect(result.status == 0)
        let topology = try JSONParser.parse(Array(result.output.utf8))
        #expect(topology["cluster"]?.integer == 1)
        let nodes = try #require(topology["nodes"]?.array)
        #expect(nodes.map { $0["node"]?.integer } == [1, 2, 3])
        #expect(nodes.map { $0["neighbours"]?.array?.map(\.integer) } == [[2, 3], [1, 3], [1, 2]])
        #expect(nodes.map { $0["tags"]?.array?.map(\.string) } == [[], ["vip1"], ["vip2"]])
        for node in nodes { #expect(node["capabilities"]?.array?.count == 4) }
    }

    @Test func `a capture without reports shows links from the answers to PINGs, and releases`() async throws {
        let capture = Tool.captures + "/../faults/healthy-3/cluster.pcap"
        let result = try await Tool.run(["topology", capture])
        #expect(result.output.contains("node 1\n  release: 3."), "\(result.output)")
        #expect(result.output.contains("linked to: 2, 3\n"), "\(result.output)")
    }

    @Test func `the holder of a sharing tag is found in a capture`() async throws {
        let result = try await Tool.run(["tag", "--json", "\(Tool.captures)/4.0.1/clusterer-mesh3.pcap"])
        #expect(result.lines == [#"{"tag":"vip1","node":2}"#, #"{"tag":"vip2","node":3}"#], "\(result.errors)")
    }

    @Test func `a closed port, a wrong id and a wrong cluster end a command at once, with one sentence`() async throws {
        let cluster = LoopbackCluster()
        let member = try await cluster.joined()
        let me = ["--id", "2", "--listen", "bin:\(cluster.address(2))", "--count", "1", "--timeout", "60"]
        for (options, sentence) in [
            (["--from", "1=bin:127.0.0.1:1"], "cannot connect to node 1 at bin:127.0.0.1:1: connection refused"),
            (["--from", "5=bin:\(cluster.address(1))"], "has the id 1, not 5"),
            (["--from", "1=bin:\(cluster.address(1))", "--cluster", "8"], "is in cluster 1, not 8"),
        ] {
            let tool = try RunningTool(["ping"] + me + options)
            #expect(try await tool.end(within: .seconds(50)) == 1)
            #expect(
                tool.errors.hasSuffix("\(sentence)\n") && tool.errors.split(separator: "\n").count == 1,
                "\(tool.errors)")
        }
        #expect(try await member.interrupt() == 0)
    }

    @Test(arguments: [["topology"], ["tag"], ["profiles", "--for", "1"]])
    func `a closed port is said even if the node is reachable through another one`(command: [String]) async throws {
        let cluster = LoopbackCluster()
        let one = try await cluster.joined()
        let two = try RunningTool(["join", "--open", "--no-packets", "--log", "info"] + cluster.visitor(2))
        try await two.addressesLogged()
        let port = "bin:\(cluster.address(1).split(separator: ":")[0]):9"
        let tool = try RunningTool(
            command + [
                "--from", "1=\(port)", "--from", "2=bin:\(cluster.address(2))", "--id", "3", "--listen",
                "bin:\(cluster.address(3))",
            ])
        #expect(try await tool.end() == 0, "\(tool.errors)")
        #expect(tool.errors.contains("cannot connect to node 1 at \(port): connection refused\n"), "\(tool.errors)")
        for member in [one, two] { #expect(try await member.interrupt() == 0) }
    }

    @Test func `a node that does not share calls is no source of them`() async throws {
        let cluster = LoopbackCluster()
        let member = try RunningTool([
            "join", "--open", "--id", "1", "--listen", "bin:\(cluster.address(1))", "--release", "4.0", "--seed",
            "--serve", "usrloc-contact-repl", "--log", "info",
        ])
        try await member.addressesLogged()
        let tool = try RunningTool(["dialogs", "--timeout", "80"] + cluster.visitor(2))
        #expect(try await tool.end(within: .seconds(70)) == 1)
        #expect(tool.errors.hasSuffix("of dialog-dlg-repl: it shares only usrloc-contact-repl\n"), "\(tool.errors)")
        #expect(try await member.interrupt() == 0)
    }

    @Test func `a link that only one node reports is marked`() {
        var topology = ClusterTopology(cluster: 1)
        topology.nodes = [1: .init(neighbours: [2, 3]), 2: .init(neighbours: [1]), 3: .init()]
        #expect(topology.dot.contains("n1 -- n2;"))
        #expect(topology.dot.contains("n1 -- n3 [style=dashed"))
        #expect(topology.text.contains("linked to: 2, 3 (one way)"))
    }

    @Test(arguments: [
        (["topology", "--id", "9"], "--from"), (["topology", "x.pcap", "--from", "1=bin:127.0.0.1:1"], "--from"),
        (["topology", "x.pcap", "--dot", "--json"], "--dot"),
        (["contacts", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0"], "--from"),
        (["contacts", "--from", "nobody", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0"], "nobody"),
        (["join", "--id", "0", "--listen", "bin:127.0.0.1:1", "--release", "4.0"], "0"),
        (["join", "--id", "9", "--listen", "sip:127.0.0.1:1", "--release", "4.0"], "sip:"),
        (["join", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "2.1"], "2.1"),
        (["join", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0", "--retry", "0"], "--retry"),
        (["compat", "3.4.99", "4.0"], "the last release of 3.4 is 3.4.18"),
        (["compat", "3.4", "3.5.99"], "does not exist"),
        (
            [
                "diff", "--from", "1=bin:127.0.0.1:1", "--id", "9", "--listen", "bin:127.0.0.1:3", "--release", "4.0",
            ], "two nodes"
        ),
    ])
    func `invalid arguments are reported in one sentence, with status 2`(arguments: [String], word: String) async throws
    {
        let result = try await Tool.run(arguments)
        #expect(result.status == 2)
        #expect(result.errors.contains(word), "\(result.errors)")
    }

    @Test func `--retry sets the longest pause between attempts`() throws {
        let arguments = ["--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0", "--retry", "5"]
        #expect(try MembershipArguments.parse(arguments).member().timing.nodeTimeout == .seconds(5))
    }

    @Test(arguments: [([], 1), (["--open"], 0), (["--closed"], 1)] as [([String], Int32)])
    func `join admits unknown nodes only with --open`(options: [String], status: Int32) async throws {
        let cluster = LoopbackCluster()
        let member = try RunningTool(
            ["join", "--id", "1", "--listen", "bin:\(cluster.address(1))", "--release", "4.0", "--log", "info"]
                + options)
        try await member.addressesLogged()
        let stranger = try RunningTool(["ping", "--count", "1", "--timeout", "3"] + cluster.visitor(2))
        #expect(try await stranger.end() == status, "\(stranger.errors)")
        if status == 1 {
            #expect(member.output.contains("refused a packet of node 2 from 127."), "\(member.output)")
            #expect(member.output.contains(": the node is unknown"), "\(member.output)")
        }
        #expect(try await member.interrupt() == 0)
        #expect(member.lines.count { $0.contains("--from 2=URL") } == status, "\(member.output)")
    }

    @Test(arguments: [
        (["ping", "--timeout", "3"], 2), (["tag", "list", "--timeout", "3"], 2), (["join", "--retry", "2"], 3),
        (["mirror", "--to", "memory:", "--retry", "2"], 3),
    ])
    func `a command whose ID is in use at another address ends with status 1`(command: [String], id: Int) async throws {
        let cluster = LoopbackCluster()
        let host = try #require(cluster.address(2).split(separator: ":").first)
        // Node 2 has another port than the command, so member 1 answers the PINGs of the command. Node 3 has another host.
        let member = try RunningTool([
            "join", "--id", "1", "--listen", "bin:\(cluster.address(1))", "--release", "4.0", "--log", "info",
            "--from", "2=bin:\(host):9", "--from", "3=bin:\(host):9", "--allow-dialog-sync",
        ])
        try await member.addressesLogged()
        let running = try RunningTool(command + cluster.visitor(id))
        #expect(try await running.end() == 1)
        #expect(running.errors.contains("is probably in use"), "\(running.errors)")
        #expect(try await member.interrupt() == 0)
    }

    @Test(arguments: [
        ["join"], ["topology", "--from", "1=bin:127.0.0.1:9"], ["contacts", "--from", "1=bin:127.0.0.1:9"],
        ["ping", "--from", "1=bin:127.0.0.1:9"], ["message", "send", "hello", "--from", "1=bin:127.0.0.1:9"],
        ["profiles", "--from", "1=bin:127.0.0.1:9"], ["tag", "activate", "vip", "--from", "1=bin:127.0.0.1:9"],
    ])
    func `a command that cannot listen ends at once, with status 1`(command: [String]) async throws {
        // No interface of this machine has this address.
        let running = try RunningTool(command + ["--id", "9", "--listen", "bin:192.0.2.1:5599", "--release", "4.0"])
        #expect(try await running.end() == 1)
        #expect(running.errors.contains("cannot join from bin:192.0.2.1:5599: "), "\(running.errors)")
    }
}
