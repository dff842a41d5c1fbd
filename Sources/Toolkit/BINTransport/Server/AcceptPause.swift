import LibC
package import Logging
package import NIOCore

extension Channel {
    /// Pauses this listener while file descriptors or memory are short. Counts and logs each pause and each failed accept.
    package func pauseAtShortage(_ counters: TransportCounters, _ logger: Logger) throws {
        // The handler must come first, because SwiftNIO's own handler does not pass errors on.
        try pipeline.syncOperations.addHandler(AcceptPause(counters, logger), position: .first)
    }
}

/// Holds back the reads of a listener for a second at a time. SwiftNIO would retry thousands of times per second.
private final class AcceptPause: ChannelDuplexHandler {
    typealias InboundIn = Never
    typealias OutboundIn = Never

    private let counters: TransportCounters
    private let logger: Logger
    private var resumption: Scheduled<Void>?

    init(_ counters: TransportCounters, _ logger: Logger) {
        self.counters = counters
        self.logger = logger
    }

    func read(context: ChannelHandlerContext) {
        guard resumption == nil else { return }
        let isShort = try? context.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self)
        {
            OpenFiles.hasOnlyReserve(probing: $0)
        }
        guard isShort == true else { return context.read() }
        errorCaught(context: context, error: IOError(errnoCode: EMFILE, reason: "accept"))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if counters.add(.acceptsFailed).isWorthALine {
            logger.error("cannot accept a connection", metadata: ["reason": "\(SocketFailure(error))"])
        }
        // ECONNABORTED: the peer gave up its connection, so the listener needs no pause.
        guard let error = error as? IOError, error.errnoCode != ECONNABORTED, resumption == nil else { return }
        resumption = context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) {
            self.resumption = nil
            self.read(context: context)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { resumption.take()?.cancel() }
}
