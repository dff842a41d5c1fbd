import Foundation
import Testing

/// The tool as a user without privileges, as services run it.
@Suite struct PrivilegeTests {
    @Test(.enabled(if: getuid() == 0 && access("/usr/bin/setpriv", X_OK) == 0, "needs root and setpriv"))
    func `a user without privileges can join a cluster`() async throws {
        let cluster = LoopbackCluster()
        let member = try await cluster.joined()
        // Other users may not be allowed to read the folder of the build.
        let tool = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.copyItem(atPath: Tool.path, toPath: tool.path)
        defer { try? FileManager.default.removeItem(at: tool) }
        let ping = try RunningTool(
            [
                "--reuid=65534", "--regid=65534", "--clear-groups", "--bounding-set=-all", tool.path, "ping", "--count",
                "1",
            ] + cluster.visitor(2), tool: "/usr/bin/setpriv")
        #expect(try await ping.end() == 0, "\(ping.errors)")
        #expect(try await member.interrupt() == 0)
    }
}
