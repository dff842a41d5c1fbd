import BINCapture
import BINManagement
import BINTransport
import BINWire
import LibC
import ManagementProtocol
import Metrics
import NIOCore
import NIOPosix
import Scheduling

/// The port on loopback at which the events of a routing script arrive. A sender of UDP never waits for its reader.
struct ScriptInbox: Sendable {
    private typealias Datagram = (bytes: [UInt8], sender: IPEndpoint)

    private let channel: any Channel
    private let datagrams: AsyncStream<Datagram>

    private final class Receiver: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>
        let datagrams: AsyncStream<Datagram>.Continuation

        init(_ datagrams: AsyncStream<Datagram>.Continuation) { self.datagrams = datagrams }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let envelope = unwrapInboundIn(data)
            let bytes = envelope.data.readableBytesView
            guard bytes.count <= ScriptWrite.longestDatagram else { return ScriptInbox.count(.tooLong) }
            if case .dropped = datagrams.yield((Array(bytes), IPEndpoint(envelope.remoteAddress))) {
                ScriptInbox.count(.overrun)
            }
        }
    }

    init() async throws {
        let (stream, continuation) = AsyncStream.makeStream(of: Datagram.self, bufferingPolicy: .bufferingOldest(4096))
        datagrams = stream
        channel = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.socketOption(.so_rcvbuf), value: 4 << 20)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 1 << 14))
            .channelInitializer { $0.pipeline.addHandler(Receiver(continuation)) }
            .bind(to: SocketAddress(ipAddress: "127.0.0.1", port: 0)).get()
    }

    var port: Int { channel.localAddress?.port ?? 0 }

    /// Passes on the changes until the task is cancelled, and counts those that are refused.
    /// - Parameters:
    ///   - server: only the users who may use this interface may write. Those include the user of the server.
    ///   - report: receives a sentence about each kind of refusal, at most once a minute.
    func run(
        beside server: ManagementAddress, _ take: (ScriptWrite) async throws(ScriptWrite.Refusal) -> Void,
        report: (String) -> Void
    ) async {
        var reported: [ScriptWrite.Refusal: TimePoint] = [:]
        defer { channel.close(promise: nil) }
        let accepted = Counter(label: "bin_state_writes")
        for refusal in ScriptWrite.Refusal.allCases { Self.count(refusal, by: 0) }
        var senders = Senders(server: server)
        for await (bytes, sender) in datagrams {
            do throws(ScriptWrite.Refusal) {
                guard await senders.admit(sender) else { throw .foreignUser }
                try await take(ScriptWrite(datagram: bytes))
                accepted.increment()
            } catch {
                Self.count(error)
                guard reported[error].map({ .now - $0 > .seconds(60) }) ?? true else { continue }
                reported[error] = .now
                report("a change of the script is refused, because \(error.reason)")
            }
        }
    }

    private static func count(_ refusal: ScriptWrite.Refusal, by amount: Int = 1) {
        Counter(label: "bin_state_writes_refused", dimensions: [("reason", refusal.rawValue)]).increment(by: amount)
    }
}

/// The verdicts on the latest senders. Each process of a server sends from one port.
private struct Senders {
    let server: ManagementAddress
    var verdicts: [IPEndpoint: Bool] = [:]
    var since = TimePoint.now

    mutating func admit(_ sender: IPEndpoint) async -> Bool {
        // Another user can get the port of a process that has ended.
        if .now - since > .seconds(10) { (verdicts, since) = ([:], .now) }
        if let verdict = verdicts[sender] { return verdict }
        let verdict = await BlockingWork.run { [server] _ in
            let users = SocketTable.users(sendingFrom: sender)
            return !users.isEmpty && users.allSatisfy { LocalUser.isPrivileged($0) || server.admits($0) }
        }
        verdicts[sender] = verdict
        return verdict
    }
}
