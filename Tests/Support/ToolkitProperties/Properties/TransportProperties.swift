import BINTransport
import BINWire
import Logging
import NIOCore
import NIOEmbedded

extension FuzzProperty {
    /// No bytes trap a listener's connection. The consumer gets the same packets for each size of reads, and the peer
    /// gets only valid acknowledgements, which never fall, and at most a STOP after them.
    static let receivePath = FuzzProperty(
        "receive-path", largestInput: 3000, inputs: PlainInputs(examples: ListenerModel.examples)
    ) { input throws(Violation) in
        var reader = InputReader(input)
        let size = Int(reader.byte()) + 1
        let bytes = reader.rest.array
        let (whole, pieces) = (
            try ListenerModel.receive(bytes, size: .max), try ListenerModel.receive(bytes, size: size)
        )
        // A damaged envelope withdraws its whole batch, whose size depends on the reads.
        let isSame = whole.isClosed ? pieces.packets.starts(with: whole.packets) : pieces.packets == whole.packets
        try require(isSame, "the size of the reads changes the packets")
    }

    /// Under any cuts, stalls and restarts, a consumer gets each packet once and in order. After a restart, none is missing.
    /// No answer traps the sender.
    static let acknowledgedStream = FuzzProperty(
        "acknowledged-stream", largestInput: 300,
        inputs: PlainInputs(examples: [
            Array(0...255), [1, 8, 0, 1, 2, 40, 9, 3, 4, 0, 1, 2, 1, 11, 5, 1, 2],
            [0, 16, 1, 2, 1, 3, 6, 1, 2, 7, 15, 23],
        ])
    ) { input throws(Violation) in
        let steps = input.array
        let model = try AcknowledgedModel(compresses: (steps.first ?? 0) & 1 == 1)
        defer { model.close() }
        for step in steps.dropFirst() { try model.step(step) }
        try model.finish()
    }
}

/// A listener whose connections are in memory.
private struct ListenerModel {
    let inbox = PacketInbox()
    private let acceptor: Acceptor

    init() throws(Violation) {
        var configuration = TCPServer.Configuration()
        (configuration.acknowledges, configuration.detectsFraming) = (true, true)
        (configuration.limits.unreadPackets, configuration.logger.logLevel) = (20, .critical)
        // Each step of an input can leave a connection open.
        configuration.limits.connectionsPerAddress = 400
        let inbox = inbox
        acceptor = try attempt { try Acceptor(on: BINEndpoint(host: "127.0.0.1"), configuration, inbox: inbox) }
    }

    func accept(on loop: EmbeddedEventLoop) throws(Violation) -> EmbeddedChannel {
        let channel = try EmbeddedChannel.connected(on: loop)
        try attempt { try acceptor.accept(channel) }
        return channel
    }

    static func receive(_ bytes: [UInt8], size: Int) throws(Violation) -> (packets: [[UInt8]], isClosed: Bool) {
        let (listener, loop) = (try ListenerModel(), EmbeddedEventLoop())
        let channel = try listener.accept(on: loop)
        defer { _ = try? channel.finish() }
        var (packets, rest) = ([[UInt8]](), ByteBuffer(bytes: bytes))
        while channel.isActive, rest.readableBytes > 0 {
            channel.feed(&rest, size)
            while let batch = listener.inbox.poll() {
                try require(batch.count > 0, "a batch is empty")
                packets += (0..<batch.count).map(batch.bytes)
                batch.acknowledge()
            }
            loop.run()
        }
        let (answers, length) = (Array(buffer: channel.takeWritten()), StreamControl.ack(delivered: 0).packet.count)
        let tooLong = StreamControl.stop(reason: "a packet exceeds its limit maximumPacketLength").packet
        var last: UInt64 = 0
        for start in stride(from: 0, to: answers.count, by: length) {
            if answers[start...].elementsEqual(tooLong) { break }
            let answer = Array(answers[start...].prefix(length))
            guard let header = try? PacketHeader(datagram: answer.span.bytes, framing: .v2_3),
                answer.starts(with: StreamControl.ack(delivered: 0).packet.prefix(header.bodyOffset))
            else { throw Violation("an answer is not an ACK") }
            let number = answer.span.bytes.uint64(uncheckedAt: header.bodyOffset + 2)
            try require(exchange(&last, with: number) <= number, "an ACK has fallen")
        }
        return (packets, !channel.isActive)
    }

    static var examples: [[UInt8]] {
        let (open, packets) = (
            StreamControl.open(stream: Array(1...16), confirmed: 5).packet, (1...4).flatMap(numbered)
        )
        var envelope = ByteBuffer()
        try? PacketFrameEncoder(compression: .deflate).encode(data: packets, out: &envelope)
        let mixed = numbered(0) + Array(buffer: envelope) + numbered(9)
        return [[6] + packets, [0] + open + packets, [30] + open + mixed, [2] + mixed, [9] + open + open]
    }
}

/// A sender with acknowledgements, a listener, and a network that the input controls.
private final class AcknowledgedModel {
    private let loop = EmbeddedEventLoop()
    private let client: TCPClient
    private var listener: ListenerModel
    private var sending: EmbeddedChannel?
    /// The listener's ends of all connections, each with the bytes that are on their way to it. The last one is current.
    private var links: [(channel: EmbeddedChannel, bytes: ByteBuffer)] = []
    private var answers = ByteBuffer()
    private var batch: (packets: InboundPackets, handled: Int)?
    private var sent: Int32 = 0
    /// The last packet that the present consumer has got, and the highest that any has handled.
    private var (last, highest): (Int32?, Int32) = (nil, 0)
    /// Whether the sender has got bytes that no listener has sent. It may then believe anything.
    private var isMisled = false

    init(compresses: Bool) throws(Violation) {
        var configuration = TCPClient.Configuration()
        (configuration.acknowledged, configuration.compression) = (true, compresses ? .deflate : nil)
        configuration.logger.logLevel = .critical
        client = try attempt { [loop] in
            try TCPClient(BINEndpoint(host: "127.0.0.1"), configuration: configuration, eventLoopGroup: loop)
        }
        listener = try ListenerModel()
    }

    func step(_ byte: UInt8) throws(Violation) {
        let amount = Int(byte >> 3)
        if sending?.isActive != true { try connect() }
        switch byte & 7 {
        case 0:
            for _ in 0...amount { try send() }
        case 1: forward(to: links.count - 1, amount == 0 ? .max : amount * 13)
        case 2: sending?.feed(&answers, amount == 0 ? .max : amount * 5)
        case 3: try consume(amount + 1)
        case 4:
            // The listener does not learn of this cut, and may still get the old bytes.
            sending?.close(promise: nil)
        case 5: forward(to: amount % links.count, .max)
        case 6 where amount.isMultiple(of: 2): links.last?.channel.close(promise: nil)
        case 6:
            for link in links { link.channel.close(promise: nil) }
            (listener, batch, last) = (try ListenerModel(), nil, nil)
        default:
            guard amount > 28 else { break }
            answers.writeBytes(StreamControl.ack(delivered: [0, UInt64(sent), .max][amount - 29]).packet)
            isMisled = true
        }
        loop.advanceTime(by: .milliseconds(Int64(amount * 4)))
        if let sending, let current = links.last?.channel {
            links[links.count - 1].bytes.writeImmutableBuffer(sending.takeWritten())
            answers.writeImmutableBuffer(current.takeWritten())
            if !current.isActive { sending.close(promise: nil) }
        }
        loop.run()
        try require(isMisled || client.confirmedThrough <= highest, "an unhandled packet counts as delivered")
    }

    /// Lets the network work, until all packets must have arrived.
    func finish() throws(Violation) {
        guard !isMisled else { return }
        for _ in 0..<(20 + sent / 16) where client.confirmedThrough < sent {
            for byte: UInt8 in [7 | 28 << 3, 1, 3 | 31 << 3, 2] { try step(byte) }
        }
        try require(highest == sent && client.confirmedThrough == sent, "packets stay undelivered")
    }

    func close() {
        for channel in links.map(\.channel) + [sending] { channel?.close(promise: nil) }
        loop.advanceTime(by: .seconds(1))
    }

    private func connect() throws(Violation) {
        loop.run()
        let channel = try EmbeddedChannel.connected(on: loop)
        try attempt { try client.use(channel) }
        links.append((try listener.accept(on: loop), channel.takeWritten()))
        (sending, answers) = (channel, ByteBuffer())
    }

    private func send() throws(Violation) {
        sent += 1
        let packet = numbered(sent)
        _ = try attempt { try client.offer(packet.span.bytes) }
    }

    private func forward(to index: Int, _ count: Int) {
        if links[index].channel.isActive { links[index].channel.feed(&links[index].bytes, count) }
    }

    private func consume(_ count: Int) throws(Violation) {
        for _ in 0..<count {
            guard let (packets, handled) = batch ?? listener.inbox.poll().map({ ($0, 0) }) else { return }
            let number = packets.withPacket(at: handled) { Int32(bitPattern: $0.uint32(uncheckedAt: $1.bodyOffset)) }
            // A late connection can make a new consumer begin early. It then skips what its predecessor has handled.
            let isInOrder = number > last ?? 0 && number <= max(highest, last ?? 0) + 1
            try require(isMisled || isInOrder, "packet \(number) follows \(last ?? 0), and \(highest) were handled")
            (last, highest) = (number, max(highest, number))
            packets.acknowledge(first: handled + 1)
            batch = handled + 1 < packets.count ? (packets, handled + 1) : nil
        }
    }
}

private func numbered(_ number: Int32) -> [UInt8] {
    var writer = PacketWriter(maximumLength: 100)
    try? writer.begin(capability: "acme-numbered-packet", type: 1)
    try? writer.write(number)
    try? writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
    return writer.copyBytes()
}

private func attempt<Result>(_ work: () throws -> Result) throws(Violation) -> Result {
    do { return try work() } catch { throw Violation("\(error)") }
}

extension EmbeddedChannel {
    fileprivate static func connected(on loop: EmbeddedEventLoop) throws(Violation) -> EmbeddedChannel {
        try attempt {
            let (channel, address) = (
                EmbeddedChannel(loop: loop), try SocketAddress(ipAddress: "127.0.0.1", port: 5555)
            )
            channel.bind(to: address, promise: nil)
            channel.connect(to: address, promise: nil)
            return channel
        }
    }

    /// Passes up to `count` bytes to the handlers, as one read.
    fileprivate func feed(_ bytes: inout ByteBuffer, _ count: Int) {
        guard let part = bytes.readSlice(length: min(count, bytes.readableBytes)), part.readableBytes > 0 else {
            return
        }
        pipeline.fireChannelRead(part)
        pipeline.fireChannelReadComplete()
    }

    fileprivate func takeWritten() -> ByteBuffer {
        var bytes = ByteBuffer()
        while let part = try? readOutbound(as: ByteBuffer.self) { bytes.writeImmutableBuffer(part) }
        return bytes
    }
}
