import BINCapture
import BINWire
import Testing

/// A capture that takes TCP segments one by one and collects the results.
struct Conversation {
    var assembler: PacketAssembler
    var sink = Collector()
    var clock: Int64 = 0

    init(limits: CaptureLimits = CaptureLimits()) {
        assembler = PacketAssembler(limits: limits)
    }

    mutating func send(
        _ payload: [UInt8], at sequence: UInt32, flags: UInt8 = 0x18, from source: IPEndpoint = Sample.alice,
        to destination: IPEndpoint = Sample.bob, cut: Int = 0
    ) {
        clock += 1
        let frame = Sample.tcp(payload, sequence: sequence, flags: flags, from: source, to: destination)
        let captured = Array(frame.dropLast(cut))
        assembler.receive(
            frame: captured.span.bytes, linkType: .rawIP, originalLength: frame.count,
            at: CaptureTime(nanosecondsSinceEpoch: clock), into: &sink)
    }

    mutating func finish() { assembler.finish(into: &sink) }
}

@Suite struct TCPReassemblyTests {
    static let syn: UInt8 = 0x02
    static let fin: UInt8 = 0x11
    static let rst: UInt8 = 0x04

    let first = Sample.packet(1, body: Array(repeating: 1, count: 100))
    let second = Sample.packet(2, body: Array(repeating: 2, count: 50))
    let third = Sample.packet(3, body: Array(repeating: 3, count: 70))

    private func end(_ sequence: UInt32, _ packets: [UInt8]...) -> UInt32 {
        packets.reduce(sequence) { $0 &+ UInt32($1.count) }
    }

    @Test func `packets in order get the time of the segment that completes them`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first + second.prefix(10), at: 1000)
        talk.send(second.dropFirst(10) + third, at: end(1010, first))
        #expect(talk.sink.contents == [first, second, third])
        #expect(talk.sink.packets.map(\.origin.time.nanosecondsSinceEpoch) == [2, 3, 3])
        talk.finish()
        #expect(talk.sink.notices.isEmpty)
        #expect(talk.assembler.counters.streams == 1)
        #expect(talk.assembler.followedStreams == 0)
    }

    @Test(arguments: [1000, UInt32.max - 50]) func `a stream resumes with each acknowledgement of stalled bytes`(
        start: UInt32
    ) {
        var traffic = Traffic()
        traffic.add(first + second, at: 0, sequence: start)
        for time: Int64 in [200, 600] { traffic.add(first, at: time, sequence: start) }
        traffic.acknowledge(start, at: 700)
        traffic.acknowledge(end(start, first), at: 800)
        traffic.acknowledge(end(start, first, second), at: 900)
        traffic.add(third, at: 1000, sequence: end(start, first, second))
        traffic.acknowledge(end(start, first, second, third), at: 1100)
        var assembler = PacketAssembler()
        var sink = Collector()
        let resumptions = traffic.frames.filter { time, bytes in
            assembler.receive(
                frame: bytes.span.bytes, linkType: .rawIP, originalLength: bytes.count,
                at: CaptureTime(nanosecondsSinceEpoch: time * 1_000_000), into: &sink)
            return assembler.takeResumedStream()?.source == Sample.alice
        }
        #expect(resumptions.map(\.milliseconds) == [800, 900])
    }

    @Test func `reordered, repeated and overlapping segments deliver each byte once`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(second, at: end(1000, first))
        talk.send(third, at: end(1000, first, second))
        talk.send(second, at: end(1000, first))
        #expect(talk.sink.packets.isEmpty)
        talk.send(first + second.prefix(20), at: 1000)
        talk.send(first, at: 1000)
        #expect(talk.sink.contents == [first, second, third])
        #expect(talk.sink.packets.map(\.origin.time.nanosecondsSinceEpoch) == [5, 5, 5])
        talk.finish()
        #expect(talk.sink.notices.isEmpty)
    }

    @Test func `a later segment does not change bytes that are already delivered`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(Array(first.prefix(60)), at: 1000)
        let other = Array(repeating: 0xEE as UInt8, count: 60) + first.dropFirst(60)
        talk.send(other, at: 1000)
        #expect(talk.sink.contents == [first])
    }

    @Test func `sequence numbers may wrap around`() {
        var talk = Conversation()
        let start = UInt32.max - 50
        talk.send([], at: start &- 1, flags: Self.syn)
        talk.send(second, at: end(start, first))
        talk.send(first, at: start)
        talk.send(third, at: end(start, first, second))
        #expect(talk.sink.contents == [first, second, third])
    }

    @Test func `each direction is a stream of its own`() {
        var talk = Conversation()
        talk.send([], at: 1, flags: Self.syn)
        talk.send([], at: 7, flags: 0x12, from: Sample.bob, to: Sample.alice)
        talk.send(Array("hello".utf8), at: 2)
        talk.send(first, at: 8, from: Sample.bob, to: Sample.alice)
        #expect(talk.sink.contents == [first])
        #expect(talk.sink.packets.first?.origin.source == Sample.bob)
        talk.finish()
        #expect(talk.assembler.counters.ignoredStreams == 1)
    }

    @Test func `a keep-alive probe has no effect`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first, at: 1000)
        talk.send([0], at: end(999, first), flags: 0x10)
        talk.send([], at: end(999, first), flags: 0x10)
        talk.send(second, at: end(1000, first))
        talk.finish()
        #expect(talk.sink.contents == [first, second])
        #expect(talk.sink.notices.isEmpty)
    }

    @Test func `a stream captured from the middle is read from its first whole packet`() {
        var talk = Conversation()
        talk.send(Array(first.dropFirst(30)) + second + third.prefix(5), at: 5000)
        talk.send(Array(third.dropFirst(5)), at: UInt32(5005 + first.count - 30 + second.count))
        talk.finish()
        #expect(talk.sink.contents == [second, third])
        #expect(talk.sink.notices == [.skipped(bytes: UInt64(first.count - 30))])
    }

    @Test func `a header is found, wherever segments cut it`() {
        let stream = Array(first.dropFirst(30)) + second + third
        for cut in 1..<stream.count {
            var talk = Conversation()
            talk.send(Array(stream.prefix(cut)), at: 0)
            talk.send(Array(stream.dropFirst(cut)), at: UInt32(cut))
            #expect(talk.sink.contents == [second, third], "cut at \(cut)")
        }
        for size in 1...5 {
            var talk = Conversation()
            for offset in stride(from: 0, to: stream.count, by: size) {
                talk.send(Array(stream[offset..<min(offset + size, stream.count)]), at: UInt32(offset))
            }
            #expect(talk.sink.contents == [second, third], "in pieces of \(size)")
        }
    }

    @Test func `a lost segment is reported as a gap, and the next packet is found`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first + second.prefix(10), at: 1000)
        talk.send(second.dropFirst(30) + third, at: end(1030, first))
        #expect(talk.sink.contents == [first])
        talk.send([], at: end(1000, first, second, third), flags: Self.fin)
        talk.finish()
        #expect(talk.sink.contents == [first, third])
        #expect(
            talk.sink.notices == [
                .incomplete(bytes: 10), .gap(bytes: 20), .resynchronised(skippedBytes: UInt64(second.count - 30)),
            ])
    }

    @Test func `too many segments or bytes out of order end the wait for a missing segment`() {
        var limits = CaptureLimits()
        limits.heldSegments = 3
        var talk = Conversation(limits: limits)
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first, at: 1000)
        var sequence = end(1000, first, second)
        for _ in 0..<4 {
            #expect(talk.sink.contents == [first])
            talk.send(third, at: sequence)
            sequence = end(sequence, third)
        }
        #expect(talk.sink.contents == [first, third, third, third, third])
        #expect(talk.sink.notices == [.gap(bytes: UInt64(second.count))])
        limits = CaptureLimits()
        limits.heldBytes = 150
        talk = Conversation(limits: limits)
        talk.send([], at: 999, flags: Self.syn)
        talk.send(second, at: end(1000, first))
        talk.send(third, at: end(1000, first, second))
        #expect(talk.sink.contents == [second, third])
        #expect(talk.sink.notices == [.gap(bytes: UInt64(first.count))])
    }

    @Test func `bytes cut off by the snap length are lost`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first + second, at: 1000, cut: 20)
        talk.send(third, at: end(1000, first, second))
        talk.finish()
        #expect(talk.sink.contents == [first, third])
        #expect(talk.sink.notices == [.incomplete(bytes: second.count - 20), .gap(bytes: 20)])
    }

    @Test func `a new connection between the same ports is a new stream`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first + second.prefix(10), at: 1000)
        talk.send([], at: 70_000, flags: Self.syn)
        talk.send(third, at: 70_001)
        talk.finish()
        #expect(talk.sink.contents == [first, third])
        #expect(talk.sink.notices == [.incomplete(bytes: 10)])
        #expect(talk.assembler.counters.streams == 2)
    }

    @Test func `a new connection without a SYN is recognised by its distant sequence numbers`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first, at: 1000)
        talk.send(third, at: 2_000_000_000)
        talk.send(Array("stray".utf8), at: 3_500_000_000)
        talk.finish()
        #expect(talk.sink.contents == [first, third])
    }

    @Test func `a repeated SYN has no effect`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(Array(first.prefix(10)), at: 1000)
        talk.send([], at: 999, flags: Self.syn)
        talk.send(Array(first.dropFirst(10)), at: 1010)
        #expect(talk.sink.contents == [first])
        #expect(talk.sink.notices.isEmpty)
    }

    @Test func `data in the SYN segment is read`() {
        var talk = Conversation()
        talk.send(first, at: 999, flags: Self.syn)
        talk.send(second, at: end(1000, first))
        #expect(talk.sink.contents == [first, second])
    }

    @Test func `a reset ends both directions, and retransmitted data is not delivered twice`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send([], at: 7, flags: 0x12, from: Sample.bob, to: Sample.alice)
        talk.send(Array(second.prefix(40)), at: 8, from: Sample.bob, to: Sample.alice)
        talk.send(first + third.prefix(5), at: 1000)
        talk.send([], at: end(1005, first), flags: Self.rst)
        #expect(talk.sink.notices == [.incomplete(bytes: 5), .incomplete(bytes: 40)])
        talk.send(first, at: 1000)
        talk.finish()
        #expect(talk.sink.contents == [first])
        #expect(talk.sink.notices.count == 2)
    }

    @Test func `a stream ends only after its missing segments have arrived`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(second, at: end(1000, first), flags: Self.fin)
        talk.send(first, at: 1000)
        #expect(talk.sink.contents == [first, second])
        talk.send([], at: 999, flags: Self.syn)
        talk.send(third, at: 1000)
        #expect(talk.sink.contents == [first, second, third])
        talk.finish()
        #expect(talk.sink.notices.isEmpty)
    }

    @Test func `a broken packet is refused with its offset, and the next one is found`() {
        var broken = second
        broken[10] = 0xFF
        broken[11] = 0xFF
        for cut in 0...(first.count + broken.count) {
            var talk = Conversation()
            let stream = first + broken + third
            talk.send([], at: 999, flags: Self.syn)
            talk.send(Array(stream.prefix(cut)), at: 1000)
            talk.send(Array(stream.dropFirst(cut)), at: 1000 + UInt32(cut))
            #expect(talk.sink.contents == [first, third], "cut at \(cut)")
            #expect(talk.sink.refusals.map(\.error) == [WireError(.capabilityPastEnd, at: 10)], "cut at \(cut)")
            #expect(talk.sink.refusals.map(\.streamOffset) == [UInt64(first.count)])
            #expect(talk.sink.refusals.first?.bytes.starts(with: broken) == true)
            #expect(talk.sink.notices == [.resynchronised(skippedBytes: UInt64(broken.count))])
        }
    }

    @Test func `garbage between packets is refused and skipped`() {
        var talk = Conversation()
        let garbage = Array("this is no packet, P4CK or not".utf8)
        talk.send([], at: 999, flags: Self.syn)
        talk.send(first + garbage + second + garbage, at: 1000)
        talk.finish()
        #expect(talk.sink.contents == [first, second])
        #expect(talk.sink.refusals.map(\.error) == [WireError(.badMagic, at: 0), WireError(.badMagic, at: 0)])
        #expect(
            talk.sink.refusals.map(\.streamOffset)
                == [UInt64(first.count), UInt64(first.count + garbage.count + second.count)])
        #expect(
            talk.sink.notices == [
                .resynchronised(skippedBytes: UInt64(garbage.count)), .unread(bytes: UInt64(garbage.count)),
            ])
    }

    @Test func `a stream that begins with another protocol is ignored, even if it contains a packet`() {
        var talk = Conversation()
        talk.send([], at: 999, flags: Self.syn)
        talk.send(Array("GET / HTTP/1.1\r\n\r\n".utf8) + first, at: 1000)
        talk.send(second, at: end(1018, first))
        talk.finish()
        #expect(talk.sink == Collector())
        #expect(talk.assembler.counters.ignoredStreams == 1)
    }

    @Test(
        arguments: [
            (0, WireError.Code.packetTooShort), (16, .packetTooShort), (65_536, .packetTooLong),
            (0xFFFF_FFFF, .packetTooLong),
        ] as [(UInt32, WireError.Code)])
    func `a stream that begins with the magic and an invalid length is refused, not ignored`(
        length: UInt32, code: WireError.Code
    ) {
        var talk = Conversation()
        var broken = first
        broken.store(littleEndian: length, at: 4)
        talk.send([], at: 999, flags: Self.syn)
        talk.send(Array(broken.prefix(50)), at: 1000)
        talk.send(broken.dropFirst(50) + second, at: 1050)
        #expect(talk.sink.refusals.map(\.error) == [WireError(code, at: 4)])
        #expect(talk.sink.contents == [second])
    }

    @Test func `the search for a first packet in a stream captured from the middle is limited`() {
        var limits = CaptureLimits()
        limits.searchedBytes = 1000
        var talk = Conversation(limits: limits)
        talk.send(Array(repeating: 0x50, count: 900), at: 0)
        talk.send(Array(repeating: 0x50, count: 200), at: 900)
        talk.send(first, at: 1100)
        talk.finish()
        #expect(talk.sink == Collector())
        #expect(talk.assembler.counters.ignoredStreams == 1)
    }

    @Test func `the uncounted bytes of 2.2 are skipped`() {
        let packets = [Sample.packet2_2(1, uncounted: 4), Sample.packet2_2(2), Sample.packet2_2(3, uncounted: 4)]
        let stream = packets.flatMap { $0 }
        for cut in 0...stream.count {
            var talk = Conversation()
            talk.send([], at: 999, flags: Self.syn)
            talk.send(Array(stream.prefix(cut)), at: 1000)
            talk.send(Array(stream.dropFirst(cut)), at: 1000 + UInt32(cut))
            talk.finish()
            #expect(talk.sink.packets.map(\.header.type) == [1, 2, 3], "cut at \(cut)")
            #expect(talk.sink.refusals.isEmpty && talk.sink.notices.isEmpty, "cut at \(cut)")
        }
    }

    @Test func `if there are too many streams, the least recently used one is evicted`() {
        var limits = CaptureLimits()
        limits.flows = 4
        var talk = Conversation(limits: limits)
        for port in 1...6 as ClosedRange<UInt16> {
            let peer = IPEndpoint(IPAddress(192, 0, 2, 9), port: port)
            talk.send([], at: 999, flags: Self.syn, from: peer)
            talk.send(first + second.prefix(10), at: 1000, from: peer)
        }
        #expect(talk.assembler.followedStreams == 4)
        #expect(talk.assembler.counters.evictedStreams == 2)
        #expect(talk.sink.notices == [.incomplete(bytes: 10), .evicted, .incomplete(bytes: 10), .evicted])
        let back = IPEndpoint(IPAddress(192, 0, 2, 9), port: 1)
        talk.send(Array(second.dropFirst(10)) + third, at: end(1010, first), from: back)
        #expect(talk.sink.contents.last == third)
    }

    @Test func `the bytes buffered for all streams together are limited`() {
        var limits = CaptureLimits()
        limits.bufferedBytes = 5000
        var talk = Conversation(limits: limits)
        let large = Sample.packet(1, body: Array(repeating: 7, count: 2000))
        for port in 1...10 as ClosedRange<UInt16> {
            let peer = IPEndpoint(IPAddress(192, 0, 2, 9), port: port)
            talk.send([], at: 999, flags: Self.syn, from: peer)
            talk.send(Array(large.dropLast()), at: 1000, from: peer)
        }
        #expect(talk.assembler.followedStreams == 2)
        #expect(talk.assembler.counters.evictedStreams == 8)
        // Each buffered segment also counts with an overhead of 64 bytes, so tiny segments reach the limit, too.
        talk = Conversation(limits: limits)
        for port in 1...10 as ClosedRange<UInt16> {
            let peer = IPEndpoint(IPAddress(192, 0, 2, 9), port: port)
            talk.send(Array(first.prefix(30)), at: 0, from: peer)
            for sequence in stride(from: 100, to: 200, by: 2) as StrideTo<UInt32> {
                talk.send([7], at: sequence, from: peer)
            }
        }
        #expect(talk.assembler.followedStreams == 1)
    }
}
