import BINMessages
import BINWire
import TestSupport
import Testing

@testable import BINGossip

@Suite struct GossipKeyTests {
    private static let first = String(repeating: "0a", count: 32)
    private static let second = String(repeating: "0B", count: 32)

    @Test func `a key file has one key per line, and may have comments`() throws {
        let keys = try GossipKeys(parsing: "# since May\r\n \(Self.second) \r\n\n\(Self.first)\n")
        #expect(keys.keys == [[UInt8](repeating: 11, count: 32), [UInt8](repeating: 10, count: 32)])
    }

    @Test(arguments: [
        ("", GossipKeyError.noKey), ("# none\n", .noKey), ("\n\(first)0a", .invalidKey(line: 2)),
        ("\(first)\nsecret", .invalidKey(line: 2)),
        (String(repeating: first + "\n", count: 9), .tooManyKeys(9)),
    ])
    func `an invalid key file is refused`(text: String, error: GossipKeyError) {
        #expect(throws: error) { try GossipKeys(parsing: text) }
    }

    @Test func `a packet number is accepted once, in any order, and not long after later ones`() {
        var replays = ReplayGuard()
        func accepts(_ number: UInt64, run: UInt64 = 1, time: UInt64 = 1000) -> Bool {
            (try? replays.admit(PacketNonce(time: time, number: number, run: run), at: 1000)) != nil
        }
        for number: UInt64 in [1, 3, 2, 64, 63, 900, 70] {
            #expect(accepts(number))
            #expect(!accepts(number))
        }
        #expect(accepts(1, run: 2))
        #expect(accepts(5000) && accepts(4100) && accepts(4999))
        #expect(!accepts(900) && !accepts(901) && !accepts(4999))
        #expect(accepts(.max) && !accepts(.max) && accepts(.max - 1))
        #expect(accepts(1, run: 3, time: 700) && accepts(1, run: 4, time: 1300))
        #expect(!accepts(2, run: 3, time: 699) && !accepts(2, run: 4, time: 1301))
    }

    #if Sodium
        private static let now = Instant(nanoseconds: 0, unixSeconds: 1_790_000_000)
        private static let routing = Routing(cluster: 1, source: 3, destination: 2)

        private func open(_ seal: inout GossipSeal, _ packet: [UInt8], at now: Instant = now) throws -> [UInt8] {
            try seal.open(packet.span.bytes, try PacketHeader(datagram: packet.span.bytes, framing: .v2_3), at: now)
        }

        @Test func `the encrypted example in the Spec is reproduced`() throws {
            let keys = try GossipKeys(parsing: "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f")
            let plain = bytes(
                "5034434b3600000001000a006578742d676f737369700400000005000000803bb16a0000000001000000010000000300000002000000"
            )
            var sender = GossipSeal(keys, run: 0x1122_3344_5566_7788)
            let sealed = try sender.seal(plain, Self.routing, at: Self.now)
            #expect(
                sealed
                    == bytes(
                        """
                        5034434b8600000001000a006578742d676f737369700b0000001800803bb16a000000000100000000000000887766554433\
                        2211494190872d3715e65eaad2fe718033aeceee4e690d2e33473ebc858575026d7c8cad5d9b87c7155eec780a007c900ffc\
                        240acca82174f07c305e57bf6293f3306f7ca212bb4d010000000300000002000000
                        """))
            #expect(sealed.count == plain.count + GossipSeal.overhead)
            var receiver = GossipSeal(keys, run: 1)
            #expect(try open(&receiver, sealed) == plain)
        }

        @Test func `the first key encrypts, and all decrypt`() throws {
            var old = GossipSeal(try GossipKeys(parsing: Self.first), run: 1)
            var both = GossipSeal(try GossipKeys(parsing: "\(Self.first)\n\(Self.second)"), run: 2)
            var new = GossipSeal(try GossipKeys(parsing: Self.second), run: 3)
            #expect(try open(&old, try both.seal([1], Self.routing, at: Self.now)) == [1])
            #expect(try open(&both, try new.seal([2], Self.routing, at: Self.now)) == [2])
            let packet = try old.seal([3], Self.routing, at: Self.now)
            #expect(throws: GossipRefusal.unreadable) { try open(&new, packet) }
        }

        @Test func `changed, repeated, returned and old packets are refused`() throws {
            let keys = try GossipKeys(parsing: Self.first)
            var (sender, receiver) = (GossipSeal(keys, run: 1), GossipSeal(keys, run: 2))
            let packet = try sender.seal([1, 2, 3], Self.routing, at: Self.now)
            // Changes only the body, because encryption does not protect the header and the trailer.
            for place in 26..<(packet.count - 12) {
                var changed = packet
                changed[place] ^= 1
                #expect(throws: GossipRefusal.unreadable) { try open(&receiver, changed) }
            }
            #expect(try open(&receiver, packet) == [1, 2, 3])
            #expect(throws: GossipRefusal.replayed) { try open(&receiver, packet) }
            #expect(throws: GossipRefusal.replayed) { try open(&sender, packet) }
            let next = try sender.seal([4], Self.routing, at: Self.now)
            #expect(throws: GossipRefusal.wrongClock) {
                try open(&receiver, next, at: Self.now.advanced(by: .seconds(301)))
            }
        }
    #endif
}
