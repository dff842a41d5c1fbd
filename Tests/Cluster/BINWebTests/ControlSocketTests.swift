import BINWeb
import Foundation
import NIOCore
import NIOPosix
import Testing

@Suite struct ControlSocketTests {
    @Test func `a socket whose process does not answer is in use, and one without a process is free`() async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let socket = ControlSocket(in: folder.path)
        let silent = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(unixDomainSocketPath: socket.path).get()
        #expect(await socket.isInUse())
        try await silent.close()
        #expect(await !socket.isInUse())
    }
}
