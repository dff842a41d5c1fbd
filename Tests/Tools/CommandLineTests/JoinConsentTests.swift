import BINCluster
import BINManagement
import BINMessages
import BINNode
import BINWire
import Foundation
import LibC
import Logging
import ManagementProtocol
import OpenSIPSBIN
import TestSupport
import Testing

@testable import opensips_bin

/// Commands and programs beside a node that looks like a server with shared dialogs (GU-16, GU-17).
@Suite struct JoinConsentTests {
    private let addresses = LoopbackCluster()

    private func besideServer(_ body: @escaping @Sendable (ClusterNode) async throws -> Void) async throws {
        let url = try BINEndpoint(parsing: "bin:\(addresses.address(1))")
        var member = MemberConfiguration(cluster: 1, node: 1, url: url, release: .newest)
        var dialogs = CapabilityConfiguration(WireName(CapabilityName.dialogs))
        dialogs.isAnnounced = true
        member.becomeFullMember()
        member.discoversNodes = true
        member.capabilities = [dialogs]
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger.logLevel = .critical
        try await ClusterSession(configuration).run { node in
            try #require(await node.waitUntilListening())
            try await body(node)
        }
    }

    private var joining: [String] {
        ["--from", "1=bin:\(addresses.address(1))", "--id", "9", "--listen", "bin:\(addresses.address(2))"]
    }

    @Test(arguments: [["ping"], ["contacts"], ["watch"], ["join", "--release", "4.0"], ["relay"], ["doctor"]])
    func `a command stops before it comes up, and names the consent`(command: [String]) async throws {
        try await besideServer { [joining] server in
            let tool = try RunningTool(command + joining)
            #expect(try await tool.end() == 1)
            #expect(
                tool.errors.contains("cluster_auto_sync") && tool.errors.contains("--allow-dialog-sync"),
                "\(tool.errors)")
            #expect(await server.snapshot.nodes.allSatisfy { $0.link != .up })
        }
    }

    @Test(arguments: [
        (["--allow-dialog-sync"], "", "", 0), ([], "allow-dialog-sync: true", "", 0), ([], "", "true", 0),
        ([], "join-warning: false", "", 1),
    ])
    func `only an explicit consent lets it join`(options: [String], file: String, variable: String, status: Int32)
        async throws
    {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).yaml").path
        try "cluster: 1\n\(file)\n".write(toFile: path, atomically: true, encoding: .utf8)
        defer { unlink(path) }
        try await besideServer { [joining] _ in
            let environment = ["OPENSIPS_BIN_CONFIG": path, "OPENSIPS_BIN_ALLOW_DIALOG_SYNC": variable]
            let tool = try RunningTool(["ping", "--count", "1"] + joining + options, environment: environment)
            #expect(try await tool.end() == status, "\(tool.errors)")
        }
    }

    @Test(arguments: [false, true]) func `a program needs its option`(isAllowed: Bool) async throws {
        try await besideServer { [addresses] _ in
            var options = Cluster.Options()
            options.allowsDialogSync = isAllowed
            let (server, own) = ("1=bin:\(addresses.address(1))", "bin:\(addresses.address(2))")
            do {
                try await Cluster.join(server, as: 9, listeningOn: own, options: options) { _ in }
                #expect(isAllowed)
            } catch let error as ClusterError {
                #expect(!isAllowed && error.kind == .refused && "\(error)".contains("allowsDialogSync"), "\(error)")
            }
        }
    }

    @Test func `a table of db_text gets the row once, and never in place of another node`() throws {
        let file = WholeFile(FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID())").path)
        defer { try? file.remove() }
        let header =
            "id(int,auto) cluster_id(int) node_id(int) url(string) state(int) no_ping_retries(int) priority(int) "
            + "sip_addr(string,null) flags(string,null) description(string,null)"
        try file.replace(with: Array(header.utf8))
        let row = try #require(LoopbackNode("9=bin:127.0.0.1:5566"))
        for _ in 0..<2 { try NodeTable.append([(1, row)], to: file) }
        #expect(try file.contents(upTo: 1000) == Array("\(header)\n\(row.textLine(in: 1))\n".utf8))
        let other = try #require(LoopbackNode("9=bin:127.0.0.1:5567"))
        #expect(throws: CommandFailure.self) { try NodeTable.append([(1, other)], to: file) }
    }
}
