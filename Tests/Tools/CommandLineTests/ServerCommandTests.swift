import BINManagement
import BINWeb
import BINWire
import Foundation
import NIOHTTP1
import StandIns
import Synchronization
import TestSupport
import Testing

/// Commands that ask servers instead of joining their cluster.
@Suite struct ServerCommandTests {
    private func run(
        _ arguments: [String], on server: StandInServer, status: Int32 = 0, config: String? = nil
    ) async throws -> RunningTool {
        let file = server.folder + "/config.yaml"
        try config?.write(toFile: file, atomically: true, encoding: .utf8)
        let tool = try RunningTool(
            arguments,
            environment: [
                "HOME": server.folder, "OPENSIPS_BIN_CONFIG": config == nil ? "" : file,
            ])
        #expect(try await tool.end() == status, "\(tool.output) \(tool.errors)")
        return tool
    }

    @Test func `without options, commands ask the local server and say what they could not check`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let doctor = try await run(["doctor", "--seconds", "3"], on: server, config: "cluster: 1")
        #expect(doctor.output.hasPrefix("notice  known-bugs\n"))
        #expect(doctor.output.contains("\n\nNothing is wrong in what was checked: 3 nodes"))
        #expect(doctor.errors.contains("tags of nodes 2 and 3") && doctor.errors.contains("not checked: the traffic"))
        let topology = try await run(["topology"], on: server)
        #expect(topology.output.hasPrefix("cluster 50: 3 nodes\nnode 1\n  release: 4.0.1\n  linked to: 2, 3"))
        #expect(topology.errors.contains("bins: encrypts it"))
        #expect(
            try await run(["tag", "--json"], on: server).lines == [
                #"{"tag":"vip","node":null,"cluster":50,"backupOn":[1]}"#
            ])
        let one = try await run(["contacts", "--aor", "sip:Bob@x", "--json"], on: server)
        #expect(one.lines.count == 1 && one.output.contains(#""lastModified":null"#))
        #expect(server.methods.withLock { !$0.contains("usrloc:dump") })
        #expect(try await run(["dialogs"], on: server, status: 1).errors.contains("the module dialog is not loaded"))
    }

    @Test func `without a server, one sentence says what was tried`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        unlink(server.fifo)
        for command in ["doctor", "console", "topology", "tag", "contacts", "dialogs", "profiles", "pipes"] {
            let errors = try await run([command], on: server, status: 1).errors
            #expect(errors.contains("tried fifo:\(server.fifo) (no such file)") && errors.count { $0 == "\n" } == 1)
        }
    }

    @Test func `configured nodes are joined, unless the local server is chosen`() async throws {
        let (server, cluster) = (try StandInServer(), LoopbackCluster())
        defer { server.stop() }
        let config = "id: 9\nlisten: bin:\(cluster.address(2))\nnodes: [{id: 1, url: 'bin:\(cluster.address(1))'}]\n"
        #expect(try await run(["tag"], on: server, status: 1, config: config).errors.contains("connection refused"))
        #expect(
            try await run(["contacts", "--local"], on: server, config: config).errors == "opensips-bin: 2 contacts\n")
        #expect(try await run(["contacts"], on: server, config: config + "mi: \(server.fifo)").lines.count == 3)
    }

    @Test func `the ids of cluster and nodes come from the servers`() async throws {
        let servers = try [1, 2].map { try StandInServer($0, isSplit: true) }
        defer { for server in servers { server.stop() } }
        let doctor = ["doctor", "--seconds", "5"] + servers.flatMap { ["--mi", $0.fifo] }
        let output = try await run(doctor, on: servers[0], status: 3).output
        #expect(output.contains("tag-active-twice") && output.contains("Node 3 (bins:127.0.0.3:1) does not run"))
        #expect(
            try await run(doctor + ["--cluster", "1"], on: servers[0], status: 1).errors.contains("but in cluster 50"))
        #expect(
            try await run(["tag", "--mi", "2=\(servers[0].fifo)"], on: servers[0], status: 1).errors.contains(
                "is node 1"))
    }

    @Test func `diff compares calls`() async throws {
        let servers = try [StandInServer(1, calls: ["both", "one"]), StandInServer(2, calls: ["both"])]
        defer { for server in servers { server.stop() } }
        let tool = try await run(["diff"] + servers.flatMap { ["--mi", $0.fifo] }, on: servers[0], status: 3)
        #expect(tool.lines == ["sip:a@x  sip:b@x  one  only on node 1"], "\(tool.errors)")
    }

    @Test func `each form of a contact has a row`() async throws {
        let servers = try [5060, 5070, 5060].enumerated().map {
            try StandInServer($0 + 1, users: ["alice@x"], received: "sip:192.0.2.1:\($1)")
        }
        defer { for server in servers { server.stop() } }
        let lines = try await run(["contacts", "--json"] + servers.flatMap { ["--mi", $0.fifo] }, on: servers[0]).lines
        try #require(lines.count == 2, "\(lines)")
        #expect(lines[0].contains(":5060") && lines[0].hasSuffix(#""on":[1,3]}"#), "\(lines)")
        #expect(lines[1].contains(":5070") && lines[1].hasSuffix(#""on":[2]}"#), "\(lines)")
    }

    @Test func `three servers are compared without their local flags`() async throws {
        let servers = try [StandInServer(1), StandInServer(2), StandInServer(3, users: ["bob@x"])]
        defer { for server in servers { server.stop() } }
        let all = servers.flatMap { ["--mi", $0.fifo] }
        #expect(
            try await run(["diff"] + all, on: servers[0], status: 3).lines == [
                "alice@x  sip:alice@x  c  missing on node 3"
            ])
        #expect(
            try await run(["doctor", "--seconds", "1"] + all, on: servers[0], status: 3).output.contains(
                "Node 3 lacks 1 phone"))
        #expect(
            try await run(["contacts", "--json"] + all, on: servers[0]).lines.first?.hasSuffix(#""on":[1,2]}"#) == true)
    }

    @Test func `a server that cannot be asked is never passed over in silence`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let (both, gone) = (["--mi", server.fifo, "--mi"], server.folder + "/gone")
        let contacts = try await run(["contacts"] + both + [gone], on: server, status: 1)
        #expect(contacts.lines.count == 3 && contacts.errors.contains("gone: the server does not run"))
        #expect(try await run(["doctor", "--seconds", "1"] + both + [gone], on: server, status: 1).output == "")
        #expect(
            try await run(["doctor", "--seconds", "1"] + both + ["2=" + gone], on: server, status: 3).output.contains(
                "silent-server"))
        let watch = try RunningTool(["doctor", "--watch", "--seconds", "1", "--mi", server.fifo])
        #expect(await happens { watch.output.contains("Nothing is wrong") })
        unlink(server.fifo)
        #expect(await happens { watch.output.contains("found: critical  silent-server") })
    }

    @Test func `the console shows the contacts of the local server`() async throws {
        let (server, port) = (try StandInServer(), TestPort.next())
        defer { server.stop() }
        let tool = try RunningTool(["console", "--http", "\(port)"], environment: ["HOME": server.folder])
        let isShown = await happens {
            let answer = try? await HTTPCall(HostAndPort("127.0.0.1", port)).ask(.GET, "/v1/contacts/bob")
            return String(decoding: answer?.body ?? [], as: UTF8.self).contains("sip:bob@x")
        }
        #expect(isShown, "\(tool.errors)")
        #expect(try await tool.interrupt() == 0)
    }

    @Test func `a signal ends a service that still waits for a server`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        // The test holds this FIFO open, and never answers.
        let frozen = server.folder + "/frozen"
        try #require(mkfifo(frozen, 0o600) == 0)
        let reader = open(frozen, O_RDWR | O_CLOEXEC)
        defer { close(reader) }
        let tool = try RunningTool(["console", "--http", "\(TestPort.next())", "--mi", frozen, "--mi", server.fifo])
        try #require(await happens { server.methods.withLock { !$0.isEmpty } })
        // A machine that is busy for ten seconds lets the console start. It then ends without a word.
        #expect(try await tool.interrupt() == 0 || tool.errors.contains("interrupted"), "\(tool.errors)")
    }

    @Test(arguments: [
        ["tag", "--mi", "htp://u:secret@h"], ["diff", "http://u:secret@h"], ["doctor", "http://u:secret@h"],
        ["mirror", "--to", "sqlite:x", "redis://secret@h?sentinel-password=a@secret"],
        ["contacts", "--store", "redsi://h?sentinel-password=secret"], ["mirror", "--to", "redis://a?secret@h"],
    ])
    func `a misplaced password is not printed`(arguments: [String]) async throws {
        let tool = try RunningTool(arguments)
        #expect(try await tool.end() != 0 && !tool.errors.contains("secret"), "\(tool.errors)")
    }
}
