import BINMember
import BINTransport
package import BINWire
import NIOCore
import NIOPosix
import Scheduling

/// A network whose SIP servers are simulated.
package protocol SIPNetwork: Sendable {
    func answersSIP(at server: HostAndPort, within timeout: Duration) async -> Bool
}

/// An OPTIONS request over UDP. Any response shows that a SIP worker of the server runs its script.
package struct SIPProbe: Sendable {
    private let server: HostAndPort

    package init(server: HostAndPort) { self.server = server }

    private final class Receiver: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>
        let answer: EventLoopPromise<Bool>

        init(_ answer: EventLoopPromise<Bool>) { self.answer = answer }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if unwrapInboundIn(data).data.readableBytesView.starts(with: "SIP/2.0 ".utf8) { answer.succeed(true) }
        }
    }

    /// Sends the request, repeats it after half of the time, and returns whether a response came.
    package func isAnswered(within timeout: Duration) async -> Bool {
        if let network = Current.runtime as? any SIPNetwork {
            return await network.answersSIP(at: server, within: timeout)
        }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answer = loop.makePromise(of: Bool.self)
        let limit = loop.scheduleTask(in: TimeAmount(timeout)) { answer.succeed(false) }
        // The socket is not connected, because a server with several addresses may answer from another one.
        guard let peer = await BINEndpoint(.udp, host: server.host, port: server.port).resolve(),
            let channel = try? await DatagramBootstrap(group: loop)
                .channelInitializer({ $0.pipeline.addHandler(Receiver(answer)) })
                .bind(to: .resolving(await localHost(towards: peer, on: loop), port: 0)).get(),
            let local = channel.localAddress
        else {
            answer.succeed(false)
            return false
        }
        let datagram = AddressedEnvelope(remoteAddress: peer, data: ByteBuffer(string: request(from: local)))
        let sending = loop.scheduleRepeatedTask(initialDelay: .zero, delay: TimeAmount(timeout / 2)) { _ in
            channel.writeAndFlush(datagram, promise: nil)
        }
        defer {
            limit.cancel()
            sending.cancel()
            channel.close(promise: nil)
        }
        return (try? await answer.futureResult.get()) ?? false
    }

    /// Returns the address of this machine from which packets to a peer leave.
    private func localHost(towards peer: SocketAddress, on loop: any EventLoop) async -> String {
        let channel = try? await DatagramBootstrap(group: loop).connect(to: peer).get()
        defer { channel?.close(promise: nil) }
        return channel?.localAddress?.ipAddress ?? "127.0.0.1"
    }

    private func request(from local: SocketAddress) -> String {
        let (id, source) = (
            String(UInt64.random(in: 0 ... .max), radix: 36), HostAndPort(local.ipAddress ?? "", local.port ?? 0)
        )
        // With Max-Forwards 0, the server answers itself (RFC 3261, section 11).
        let lines = [
            "OPTIONS sip:\(server) SIP/2.0", "Via: SIP/2.0/UDP \(source);branch=z9hG4bK\(id);rport", "Max-Forwards: 0",
            "From: <sip:failover@\(source)>;tag=\(id)", "To: <sip:\(server)>", "Call-ID: \(id)", "CSeq: 1 OPTIONS",
            "User-Agent: opensips-bin failover", "Content-Length: 0", "", "",
        ]
        return lines.joined(separator: "\r\n")
    }
}
