import BINTransport
import BINWire
import NIOCore
import TestSupport
import Testing

/// An acknowledged stream through a proxy that cuts and stalls it, to a consumer that is killed now and then.
@Suite(.timeLimit(.minutes(15))) struct AcknowledgedSoakTests {
    private static let (total, breaks, kills): (Int32, Int, Int) =
        TestEffort.isLong ? (1_000_000, 200, 20) : (40_000, 18, 3)

    @Test(arguments: [nil, PacketCompression.deflate]) func `no packet is missing or out of order`(
        compression: PacketCompression?
    ) async throws {
        var random = SeededRandom(seed: compression == nil ? 1 : 2)
        let consumer = ConsumerProcess()
        try await consumer.start()
        let proxy = try await StreamProxy(to: consumer.endpoint)
        // Nil kills the consumer. The first stall has no end, so that the sender must notice it.
        let faults: [StreamProxy.Fault?] =
            ([.stall(nil)] + Array(repeating: nil, count: Self.kills)
            + (1..<Self.breaks).map { number in
                number % 3 == 2
                    ? .stall(.milliseconds(.random(in: 1...300, using: &random))) : .cut(resets: number % 3 == 0)
            }).shuffled(using: &random)
        let share = Self.total / Int32(faults.count)
        let sender = StreamKind(transport: .bin, compression: compression).sender(to: proxy.port, acknowledged: true)
        try await sender.withConnection { connection in
            var next: Int32 = 0
            for (index, fault) in faults.enumerated() {
                // This spreads the faults over the stream. It also leaves room in the queue while the consumer is dead.
                try #require(await happens { connection.deliveredCount >= next - share })
                // Compression leaves more than one byte of each packet.
                let bytes = Int.random(in: 0..<Int(share) * (compression == nil ? 60 : 1), using: &random)
                proxy.plan(fault ?? .call { consumer.kill() }, afterBytes: bytes)
                let end = index == faults.count - 1 ? Self.total : next + share
                for number in next..<end { try await connection.send(packet(sequence: number, length: 60)) }
                next = end
                #expect(await happens { proxy.hasCommittedFault })
                if fault == nil {
                    #expect(await happens { !consumer.isRunning })
                    try await consumer.start()
                }
            }
        }
        let runs = consumer.runs
        #expect(runs.count == Self.kills + 1)
        var due: Int32 = 0
        for run in runs {
            guard let first = run.first, let last = run.last else { continue }
            #expect(first <= due, "a restart repeats packets, but leaves none out")
            #expect(run.elementsEqual(first..<first + Int32(run.count)), "one run sees each packet once, and in order")
            due = max(due, last + 1)
        }
        #expect(due == Self.total)
    }
}
