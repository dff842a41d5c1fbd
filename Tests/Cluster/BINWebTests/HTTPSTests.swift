#if TLS
    import BINTransport
    import BINWeb
    import BINWire
    import Foundation
    import NIOCore
    import NIOHTTP1
    import NIOPosix
    import TestSupport
    import Testing

    @Suite(.timeLimit(.minutes(2))) struct HTTPSTests {
        private static let certificate = TLSOptions.PEM.text(NodeCertificate.certificate)
        private static let key = TLSOptions.PEM.text(NodeCertificate.key)

        /// Sends a request to a server that trusts one certificate. Returns its answer; empty if it refuses the client.
        private func ask(_ client: TLSOptions) async throws -> String {
            var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
            configuration.tls = TLSOptions(
                certificateChain: Self.certificate, privateKey: Self.key, trustRoots: Self.certificate)
            let listener = try await HTTPListener.bind(configuration) { _ in .text(.ok, "only for friends") }
            let running = Task { try await listener.run() }
            defer { running.cancel() }
            let port = listener.localAddress.port ?? 0
            return try await NIOThreadPool.singleton.runIfActive {
                let socket = try TLSTunnel.open(host: "127.0.0.1", port: port, client, withinSeconds: 30)
                defer { close(socket) }
                let request = Array("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".utf8)
                guard write(socket, request, request.count) == request.count else { return "" }
                var answer: [UInt8] = []
                var buffer = [UInt8](repeating: 0, count: 4096)
                while true {
                    let count = read(socket, &buffer, buffer.count)
                    guard count > 0 else { return String(decoding: answer, as: UTF8.self) }
                    answer += buffer[..<count]
                }
            }
        }

        @Test func `a listener does not trust the roots of the system`() {
            let options = TLSOptions(certificateChain: Self.certificate, privateKey: Self.key)
            #expect(throws: TransportError.self) { _ = try options.serverHandlers() }
        }

        @Test func `a page that trusts a root refuses clients without a certificate`() async throws {
            let friend = TLSOptions(
                certificateChain: Self.certificate, privateKey: Self.key, trustRoots: Self.certificate)
            let answer = try await ask(friend)
            #expect(answer.hasPrefix("HTTP/1.1 200") && answer.hasSuffix("only for friends\n"))
            // The refusal can arrive during the handshake or after it.
            let refused = try? await ask(TLSOptions(trustRoots: Self.certificate))
            #expect(refused ?? "" == "")
        }
    }
#endif
