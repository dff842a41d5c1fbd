import BINWire
import NIOCore
import NIOPosix
import Synchronization

@testable import BINTransport

/// A proxy for TCP connections that commits a fault after a number of bytes.
final class StreamProxy: Sendable {
    enum Fault: Sendable {
        /// Closes both connections inside the stream, in order or with a reset.
        case cut(resets: Bool)
        /// Forwards nothing of the sender for some time. Nil never forwards anything of this connection again.
        case stall(TimeAmount?)
        case call(@Sendable () -> Void)
    }

    private final class Plan: Sendable {
        let next = Mutex<(fault: Fault, bytes: Int)?>(nil)
    }

    private let listener: any Channel
    private let plan: Plan

    init(to target: BINEndpoint) async throws {
        let plan = Plan()
        self.plan = plan
        listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton.next())
            .serverChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try channel.closeOnExec() } }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { sender in
                try? sender.closeOnExec()
                return ClientBootstrap(group: sender.eventLoop).connect(host: target.host, port: target.port)
                    .flatMapThrowing { receiver in
                        try receiver.closeOnExec()
                        try sender.pipeline.syncOperations.addHandler(Forwarder(to: receiver, plan: plan))
                        try receiver.pipeline.syncOperations.addHandler(Forwarder(to: sender, plan: nil))
                    }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit { listener.close(promise: nil) }

    var port: Int { listener.localAddress?.port ?? 0 }

    func plan(_ fault: Fault, afterBytes bytes: Int) { plan.next.withLock { $0 = (fault, bytes) } }

    var hasCommittedFault: Bool { plan.next.withLock { $0 == nil } }

    private final class Forwarder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let other: any Channel
        private let plan: Plan?
        /// The bytes that a stall holds back; nil without one.
        private var held: ByteBuffer?

        init(to other: any Channel, plan: Plan?) { (self.other, self.plan) = (other, plan) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            forward(unwrapInboundIn(data), context.channel)
        }

        private func forward(_ received: ByteBuffer, _ own: any Channel) {
            var bytes = received
            guard held?.writeBuffer(&bytes) == nil else { return }
            let due = plan?.next.withLock { next in
                guard let planned = next, planned.bytes >= bytes.readableBytes else { return next.take() }
                next?.bytes -= bytes.readableBytes
                return nil
            }
            other.writeAndFlush(
                bytes.readSlice(length: due?.bytes ?? bytes.readableBytes) ?? ByteBuffer(), promise: nil)
            switch due?.fault {
            case nil: break
            case .cut(let resets):
                held = ByteBuffer()
                for channel in [other, own] { channel.setResetsAtClose(resets) }
                own.close(promise: nil)
            case .stall(let time):
                held = bytes
                guard let time else { return }
                own.eventLoop.assumeIsolated().scheduleTask(in: time) {
                    self.forward(self.held.take() ?? ByteBuffer(), own)
                }
            case .call(let action):
                other.writeAndFlush(bytes, promise: nil)
                action()
            }
        }

        func channelInactive(context: ChannelHandlerContext) { other.close(promise: nil) }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
