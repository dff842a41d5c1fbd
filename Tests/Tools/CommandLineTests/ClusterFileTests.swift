import Foundation
import TestSupport
import Testing

@testable import opensips_bin

/// The configuration file that commands read without being told.
@Suite struct ClusterFileTests {
    /// Creates a home directory with `.config/opensips-bin.yaml`, and calls `body` with the environment of its user.
    private func withHome(_ text: String, _ body: ([String: String], _ file: String) async throws -> Void) async throws
    {
        let home = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        let folder = home.appendingPathComponent(".config")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: home) }
        let file = folder.appendingPathComponent("opensips-bin.yaml")
        try Data(text.utf8).write(to: file)
        try await body(["HOME": home.path, "XDG_CONFIG_HOME": ""], file.path)
    }

    /// A cluster whose only node refuses connections.
    private let closed = """
        cluster: 7
        id: 9
        listen: bin:127.0.0.1:\(TestPort.next())
        nodes:
          - {id: 1, url: "bin:127.0.0.1:1"}
          - {id: 2, url: "bin:127.0.0.1:2"}
        """

    @Test(arguments: [
        (["contacts"], 1), (["dialogs"], 1), (["topology"], 1), (["tag"], 1), (["ping"], 1), (["diff"], 1),
        (["pipes"], 1), (["contacts", "--from", "2"], 2), (["message", "send", "hello"], 1),
    ])
    func `without options, commands join the cluster of the file`(command: [String], node: Int) async throws {
        try await withHome(closed) { environment, _ in
            let result = try await Tool.run(command, environment: environment)
            #expect(result.status == 1)
            #expect(
                result.errors.contains("cannot connect to node \(node) at bin:127.0.0.1:\(node): connection refused"),
                "\(result.errors)")
        }
    }

    @Test func `options win over the environment, and both over the file`() async throws {
        try await withHome(closed) { environment, file in
            let found = try await Tool.run(["ping", "--id", "0"], environment: environment)
            #expect(found.status == 2 && found.errors.contains("invalid ID 0"), "\(found.errors)")
            let bad = environment.merging(["OPENSIPS_BIN_ID": "x"]) { $1 }
            #expect(try await Tool.run(["ping"], environment: bad).errors.contains("OPENSIPS_BIN_ID"))
            let listen = environment.merging(["OPENSIPS_BIN_LISTEN": "bin:192.0.2.1:5599"]) { $1 }
            #expect(
                try await Tool.run(["ping"], environment: listen).errors.contains("cannot join from bin:192.0.2.1:5599")
            )
            let other = ["OPENSIPS_BIN_CONFIG": file, "HOME": "/nonexistent"]
            #expect(try await Tool.run(["ping"], environment: other).errors.contains("cannot connect to node 1"))
            let none = environment.merging(["OPENSIPS_BIN_CONFIG": ""]) { $1 }
            #expect(try await Tool.run(["ping"], environment: none).errors.contains("--config"))
        }
    }

    @Test(arguments: [
        ("cluster: 1\nnode: 9\n", "line 2: unknown key 'node'"),
        ("cluster: 1\nlisten: bin:127.0.0.1:5599\n", "id of this node"),
        ("id: 9\nlisten: bin:127.0.0.1:5599\nrelease: 3.4.99\n", "line 3: there is no release 3.4.99"),
        ("id: 9\nlisten: bin:127.0.0.1:5599\n", "'nodes' is missing"),
    ])
    func `a mistake in the file is reported with its place`(text: String, sentence: String) async throws {
        try await withHome(text) { environment, file in
            let result = try await Tool.run(["ping"], environment: environment)
            #expect(result.status == 2)
            #expect(result.errors.contains("\(file): ") && result.errors.contains(sentence), "\(result.errors)")
        }
    }

    @Test func `a capture is read without the file`() async throws {
        try await withHome("a mistake") { environment, _ in
            let capture = "\(Tool.captures)/4.0.1/clusterer-mesh3.pcap"
            for command in ["topology", "contacts", "tag"] {
                let result = try await Tool.run([command, capture], environment: environment)
                #expect(result.status == 0, "\(result.errors)")
            }
        }
    }
}
