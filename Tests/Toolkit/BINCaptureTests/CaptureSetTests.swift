import BINCapture
import BINWire
import Foundation
import Synchronization
import Testing

@Suite struct CaptureSetTests {
    static let carol = IPEndpoint(IPAddress(192, 0, 2, 3), port: 5555)
    static let compressors = ["gzip", "xz", "zstd", "bzip2"]

    /// Returns packets of 100 bytes, 10 ms apart, each in two segments.
    private func stream(
        _ count: Int, from source: IPEndpoint = Sample.alice, to destination: IPEndpoint = Sample.bob,
        at start: Int64 = 0
    ) -> Traffic {
        var traffic = Traffic()
        for index in 0..<count {
            let packet = Sample.packet(Int32(index), body: Array(repeating: 1, count: 65))
            for half in 0..<2 {
                traffic.add(
                    Array(packet[(half * 50)...].prefix(50)), at: start + Int64(index * 10 + half),
                    sequence: UInt32(1000 + index * 100 + half * 50), from: source, to: destination)
            }
        }
        return traffic
    }

    private func lines(_ count: Int) -> [String] { (0..<count).map { "\($0 * 10 + 1) packet \($0)" } }

    @Test func `streams continue through the files of a ring, in any order and with empty ones`() throws {
        let files = stream(20).frames.map { Traffic(frames: [$0]).file }
        let warnings = Mutex<[String]>([])
        let ring = [[], Traffic().file] + files[25...] + files[..<25].reversed()
        #expect(try journal(ring) { warning in warnings.withLock { $0.append(warning) } } == lines(20))
        #expect(warnings.withLock { $0.map { $0.hasSuffix("/0 is empty, and is left out") } } == [true])
        #expect(throws: CaptureSet.Failure.self) { try journal([[], []]) }
    }

    @Test(arguments: [0, 40, -900, 3_600_000] as [Int64])
    func `the files of three nodes give each packet once, at the time of the first clock`(offset: Int64) throws {
        let ab = stream(5, at: 10_000)
        let bc = stream(5, from: IPEndpoint(Sample.bob.address, port: 40_002), to: Self.carol, at: 10_003)
        let cd = stream(5, from: IPEndpoint(Self.carol.address, port: 40_003), at: 10_006)
        let files = [
            ab, Traffic(frames: ab.frames + bc.frames).shifted(by: offset),
            Traffic(frames: bc.frames + cd.frames).shifted(by: 2 * offset),
        ]
        let warnings = Mutex(0)
        let merged = try journal(files.map(\.file)) { _ in warnings.withLock { $0 += 1 } }
        #expect(merged == (0..<5).flatMap { index in [1, 4, 7].map { "\(10_000 + index * 10 + $0) packet \(index)" } })
        #expect(warnings.withLock { $0 } == (offset == 0 ? 0 : 2))
    }

    @Test func `the delay of the network is no difference of clocks`() throws {
        let (forth, back) = (
            stream(5, at: 10_000),
            stream(5, from: IPEndpoint(Sample.bob.address, port: 40_002), to: Self.carol, at: 10_003)
        )
        let files = [forth.frames + back.shifted(by: 120).frames, forth.shifted(by: 120).frames + back.frames]
        let warnings = Mutex<[String]>([])
        _ = try journal(files.map { Traffic(frames: $0).file }) { text in warnings.withLock { $0.append(text) } }
        #expect(warnings.withLock { $0 } == [])
    }

    @Test func `written files with the same addresses and other packets stay apart`() throws {
        let files = try (1...2).map { type in
            var writer = CaptureFileWriter()
            let packet = Sample.packet(Int32(type))
            let origin = PacketOrigin(
                time: CaptureTime(nanosecondsSinceEpoch: 0), transport: .tcp, source: Sample.alice,
                destination: Sample.bob)
            try writer.append(packet.span.bytes, from: origin)
            return writer.takeBytes()
        }
        #expect(try journal(files).filter { $0.contains("packet") } == ["0 packet 1", "0 packet 2"])
    }

    @Test func `files are related by a connection, or by a host at the same time`() throws {
        let files = [stream(2, to: Self.carol, at: 500), stream(2), stream(3), stream(2, from: Self.carol, at: 5)].map(
            \.file)
        try withFiles(files) { paths in
            #expect(CaptureSet(paths).unrelatedParts.map(\.paths) == [[paths[1], paths[2], paths[3]], [paths[0]]])
        }
    }

    @Test func `equal ports an hour later do not relate two files`() throws {
        var later = Traffic()
        later.add(Sample.packet(), at: 3_600_000, sequence: 77_000)
        try withFiles([stream(2).file, later.file]) { #expect(CaptureSet($0).unrelatedParts.count == 2) }
    }

    @Test func `a cut last record is one warning, however often the file is read`() throws {
        let warnings = Mutex<[String]>([])
        try withFiles([stream(3).file.dropLast(5)]) { paths in
            let capture = CaptureSet(paths, warn: { warning in warnings.withLock { $0.append(warning) } })
            for _ in 0..<2 {
                var journal = Journal()
                try capture.read(into: &journal)
                #expect(journal.lines == lines(2))
            }
        }
        #expect(warnings.withLock { $0.map { $0.contains("ends inside the record") } } == [true])
    }

    @Test(arguments: compressors)
    func `compressed files may be joined, padded or cut, but not damaged`(program: String) throws {
        let frames = stream(3000).frames
        let members = try [frames[..<5001], frames[5001...]].map {
            try output(of: [program, "-1"], Traffic(frames: Array($0)).file)
        }
        #expect(try journal([members[0] + members[1] + [0, 0, 0, 0]]) == lines(3000))
        let warnings = Mutex(0)
        let cut = try journal([members[0] + members[1].prefix(20)]) { _ in warnings.withLock { $0 += 1 } }
        #expect(cut == lines(2500))
        #expect(warnings.withLock { $0 } == 1)
        let failure = #expect(throws: CaptureSet.Failure.self) {
            try journal([members[0] + Array("no member at all".utf8)])
        }
        #expect(failure?.description.hasSuffix("the \(program) data are damaged") == true)
    }

    @Test func `decompression has limits of growth and memory`() throws {
        // A stored block with a section header, then pcapng blocks of 1 MB that consist of repeated zeros.
        func block(_ kind: Int, _ size: Int, _ bytes: [UInt8]) -> [UInt8] {
            [0, 8, 16].map { UInt8(truncatingIfNeeded: (size << 3 | kind << 1) >> $0) } + bytes
        }
        let length: [UInt8] = [12, 0, 16, 0]
        let zeros = (0..<8).flatMap { _ in block(1, 1 << 17, [0]) }
        let large = block(0, 8, [99, 0, 0, 0] + length) + zeros + block(0, 4, length)
        let magic: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD, 0]
        let blocks = block(0, 28, Sample.sectionHeader(bigEndian: false)) + (0..<200).flatMap { _ in large }
        let grown = #expect(throws: CaptureSet.Failure.self) { try journal([magic + [0x38] + blocks]) }
        #expect(grown?.description.contains("grow more than 500 times") == true)
        let wide = #expect(throws: CaptureSet.Failure.self) { try journal([magic + [0xA0] + blocks]) }
        #expect(wide?.description.contains("need more than 128 MB of memory") == true)
    }

    @Test func `of other ports, only attempts that may be meant for a node are reported`() throws {
        let (alice, bob, carol) = (Sample.alice.address, Sample.bob.address, Self.carol.address)
        var traffic = Traffic()
        traffic.add(Sample.packet(), at: 0, to: IPEndpoint(bob, port: 6000))
        // Alice reaches Bob, so that port 7000 is another service. Bob may have a wrong URL of Alice.
        traffic.refuse(alice, IPEndpoint(bob, port: 7000), at: 1)
        traffic.refuse(bob, IPEndpoint(alice, port: 7000), at: 2)
        traffic.refuse(bob, IPEndpoint(alice, port: 3306), at: 3)
        traffic.refuse(bob, IPEndpoint(alice, port: 6001), at: 4)
        traffic.refuse(alice, IPEndpoint(carol, port: 6000), at: 5)
        for phone: UInt8 in 1...100 {
            traffic.refuse(IPAddress(198, 18, 0, phone), IPEndpoint(bob, port: 5061), at: 6)
            traffic.refuse(bob, IPEndpoint(IPAddress(198, 18, 0, phone), port: 5060), at: 6)
        }
        let sip = IPEndpoint(bob, port: 5060)
        for time: Int64 in [7, 500] {
            traffic.add(Array("OPTIONS sip:bob SIP/2.0".utf8), at: time, flags: 0x19, to: sip)
        }
        traffic.add(Sample.packet(2), at: 900, sequence: 1035, to: IPEndpoint(bob, port: 6000))
        #expect(
            try journal([traffic.file]) == [
                "0 packet 1", "4 requested 6001", "4 refused 6001", "5 requested 6000", "5 refused 6000",
                "900 packet 2",
            ])
    }

    @Test func `a reset by the receiver ends a connection that began before the capture, once`() throws {
        var traffic = Traffic()
        traffic.add(Sample.packet(1), at: 0)
        traffic.add(at: 1, sequence: 7, flags: 0x04, from: Sample.bob, to: Sample.alice)
        traffic.add(at: 2000, sequence: 7, flags: 0x04, from: Sample.bob, to: Sample.alice)
        #expect(try journal([traffic.file]) == ["0 packet 1", "1 ended"])
    }

    @Test(arguments: [false, true])
    func `the filter of a recording keeps attempts to connect to other ports`(isIPv6: Bool) throws {
        let (client, server) = isIPv6 ? (Sample.alice6, Sample.bob6) : (Sample.alice, Sample.bob)
        var traffic = Traffic()
        traffic.refuse(client.address, IPEndpoint(server.address, port: 5556), at: 0)
        traffic.add(Sample.packet(1), at: 1, from: client, to: server)
        traffic.add(Sample.packet(2), at: 2, from: client, to: IPEndpoint(server.address, port: 5556))
        let filter = LiveCapture.filter(forAttemptsAnd: [5555])
        let kept = try output(of: ["tcpdump", "-r", "-", "-w", "-", filter], traffic.file)
        #expect(try journal([kept]) == ["0 requested 5556", "0 refused 5556", "1 packet 1"])
    }
}
