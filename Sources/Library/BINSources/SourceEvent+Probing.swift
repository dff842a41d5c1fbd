import BINTransport
import BINWire
import NIOCore
import NIOPosix

extension SourceEvent {
    /// Opens a connection to a node, closes it at once, and returns the result as ``probed(_:_:isRefused:)``.
    static func probe(_ node: Int32, at url: BINEndpoint) async -> SourceEvent {
        do {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connectTimeout(.seconds(2)).connect(host: url.host, port: url.port).get()
            try? await channel.close()
            return .probed(node, url, isRefused: nil)
        } catch {
            return .probed(node, url, isRefused: SocketFailure(error).isRefused)
        }
    }
}
