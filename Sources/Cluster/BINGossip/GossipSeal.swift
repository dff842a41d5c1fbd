#if Sodium
    package import BINMessages
    package import BINWire
    import CSodium

    /// Encrypts the packets of this node, and decrypts those of other nodes (GS-43, GS-44).
    package struct GossipSeal: Sendable {
        /// The number of bytes that encryption adds to a packet.
        package static let overhead = GossipMessage.frame + 2 + PacketNonce.size + tagBytes
        private static let tagBytes = 16

        package var keys: GossipKeys
        private let run: UInt64
        private var number: UInt64 = 0
        private var replays = ReplayGuard()

        /// - Parameter run: a random number. Use a new one for each process run.
        package init(_ keys: GossipKeys, run: UInt64) {
            self.keys = keys
            self.run = run
        }

        /// Encodes and encrypts a packet.
        /// - Throws: ``BINWire/WireError`` if the packet is too long.
        package mutating func seal(_ packet: GossipPacket, at now: Instant) throws(WireError) -> [UInt8] {
            var writer = PacketWriter()
            try packet.encode(into: &writer)
            return try seal(writer.copyBytes(), packet.routing, at: now)
        }

        package mutating func seal(_ plain: [UInt8], _ routing: Routing, at now: Instant) throws(WireError) -> [UInt8] {
            number += 1
            let nonce = PacketNonce(time: UInt64(clamping: now.unixSeconds), number: number, run: run).bytes
            var texts = TextArena()
            var message = GossipSealed()
            message.nonce = texts.add(nonce)
            message.box = texts.add(keys.encrypt(plain, nonce))
            var writer = PacketWriter()
            try writer.write(message, texts, routing)
            return writer.copyBytes()
        }

        /// Decrypts a packet. Refuses packets that were received before or are too old (GS-44).
        /// Ignores the unencrypted routing trailer, because anyone can change it.
        package mutating func open(
            _ bytes: RawSpan, _ header: PacketHeader, at now: Instant
        ) throws(GossipRefusal) -> [UInt8] {
            guard let packet = try? OpenedPacket(bytes, header), packet.gossipKind == .gossipSealed,
                let message = try? GossipSealed(decoding: packet, in: .a)
            else { throw .unreadable }
            let nonce = try copy(message.nonce, bytes)
            guard let origin = PacketNonce(nonce), let plain = keys.decrypt(try copy(message.box, bytes), nonce) else {
                throw .unreadable
            }
            // An attacker can send this node's own packets back to it.
            guard origin.run != run else { throw .replayed }
            try replays.admit(origin, at: now.unixSeconds)
            return plain
        }
    }

    /// Encryption with XChaCha20-Poly1305 from libsodium.
    extension GossipKeys {
        private static let isReady = sodium_init() >= 0

        /// The names by which people and other nodes tell the keys apart, in their order (AG-27).
        package var fingerprints: [String] {
            _ = Self.isReady
            return keys.map { key in
                var hash = [UInt8](repeating: 0, count: 32)
                _ = unsafe crypto_generichash(&hash, 32, key, UInt64(key.count), nil, 0)
                return Array(hash.prefix(4)).hexadecimal
            }
        }

        fileprivate func encrypt(_ plain: [UInt8], _ nonce: [UInt8]) -> [UInt8] {
            _ = Self.isReady
            var box = [UInt8](repeating: 0, count: plain.count + Int(crypto_aead_xchacha20poly1305_ietf_ABYTES))
            _ = unsafe crypto_aead_xchacha20poly1305_ietf_encrypt(
                &box, nil, plain, UInt64(plain.count), nil, 0, nil, nonce, keys[0])
            return box
        }

        /// Decrypts `box`. Returns nil if it was modified or encrypted with an unknown key.
        fileprivate func decrypt(_ box: [UInt8], _ nonce: [UInt8]) -> [UInt8]? {
            _ = Self.isReady
            let length = box.count - Int(crypto_aead_xchacha20poly1305_ietf_ABYTES)
            guard length > 0 else { return nil }
            var plain = [UInt8](repeating: 0, count: length)
            for key in keys {
                let status = unsafe crypto_aead_xchacha20poly1305_ietf_decrypt(
                    &plain, nil, nil, box, UInt64(box.count), nil, 0, nonce, key)
                if status == 0 { return plain }
            }
            return nil
        }
    }
#else
    extension GossipKeys {
        /// Empty, because this build cannot use keys.
        package var fingerprints: [String] { [] }
    }
#endif
