#if Sodium
    import BINGossip
    import BINMessages
    import BINWire
    import TestSupport

    extension FuzzProperty {
        /// Encrypted bytes are decrypted once and unchanged, and packets that are not encrypted with the shared key are
        /// refused. A member that receives the input does not fail.
        static let sealed = FuzzProperty("sealed", largestInput: 4096, inputs: SealedInputs()) {
            input throws(Violation) in
            let plain = input.array
            guard !plain.isEmpty else { return }
            let now = Instant(nanoseconds: 1_000_000_000, unixSeconds: 1_790_000_000)
            guard let keys = try? GossipKeys(parsing: String(repeating: "5c", count: 32)) else {
                throw Violation("a valid key is refused")
            }
            var (sender, receiver) = (GossipSeal(keys, run: 1), GossipSeal(keys, run: 2))

            if let header = try? PacketHeader(datagram: input, framing: .v2_3) {
                try require((try? receiver.open(input, header, at: now)) == nil, "a packet without the key is accepted")
            }

            let routing = Routing(cluster: 1, source: 2, destination: 1)
            guard let packet = try? sender.seal(plain, routing, at: now),
                let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            else { throw Violation("\(plain.count) bytes cannot be encrypted") }
            try require(packet.count == plain.count + GossipSeal.overhead, "the length is wrong")
            try require((try? receiver.open(packet.span.bytes, header, at: now)) == plain, "the bytes changed")
            try require(
                (try? receiver.open(packet.span.bytes, header, at: now)) == nil, "a repeated packet is accepted")

            guard let inner = try? PacketHeader(datagram: input, framing: .v2_3) else { return }
            var member = GossipMember(
                GossipConfiguration(cluster: 1, node: 1, url: BINEndpoint(host: "10.0.0.1", port: 5555)), seed: 1,
                at: now)
            member.start(at: now)
            member.receive(
                input, inner, from: PacketSource(address: IPAddress(10, 0, 0, 2), connection: 2, isStream: false),
                at: now)
            try require(member.info(of: 1, at: now)?.status == .alive, "the member considers itself gone")
        }
    }

    /// Packets of the gossip. They share the corpus of the property `gossip`.
    private struct SealedInputs: FuzzInputs {
        private static let packets = PacketInputs(fixed: .v2_3, capabilities: [GossipLayout.capability])

        var kind: String? { "gossip" }

        func generate(_ random: inout SeededRandom) -> [UInt8] { Self.packets.generate(&random) }

        func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
            Self.packets.mutate(input, &random, plain: plain)
        }

        func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }
    }
#endif
