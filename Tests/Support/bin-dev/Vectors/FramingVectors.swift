import BINConformance
import BINMessages
import BINWire

/// Test vectors for headers, checksums, lengths, trailers and streams, with one short message per framing.
struct FramingVectors {
    static var groups: [VectorGroup] {
        var groups: [VectorGroup] = []
        for (framing, layout) in [(Framing.v2_1, "U-A"), (.v2_2, "U-B"), (.v2_3, "U-K")] {
            guard let subject = subject("aor-delete", layout) else { continue }
            let vectors = FramingVectors(subject: subject)
            groups.append(subject.group(vectors.headers + vectors.sizes + vectors.names))
            if framing != .v2_1 {
                var streams = subject.group(vectors.streams)
                streams.message = "stream of \(streams.message)"
                groups.append(streams)
            }
        }
        if let subject = subject("aggregate-edge", nil) {
            groups.append(subject.group(FramingVectors(subject: subject).bridges))
        }
        return groups
    }

    private static func subject(_ message: String, _ layout: String?) -> VectorSubject? {
        VectorSubject.all.first {
            $0.candidate.name.description == message && (layout == nil || $0.candidate.layouts[0].name == layout)
        }
    }

    private let subject: VectorSubject
    private let content: [UInt8]

    private init(subject: VectorSubject) {
        self.subject = subject
        content = subject.content(Filler(.small, fields: subject.candidate.fields)) ?? []
    }

    private var framing: Framing { subject.framing }
    private var good: RawPacket { subject.raw([content]) }
    /// The offset in the packet at which the length of the capability name is stored.
    private var nameLengthOffset: Int { framing.fixedHeaderSize - framing.textLengthSize }

    private func refusal(
        _ slug: String, _ comment: String, _ flag: VectorFlag, _ packet: [UInt8], _ code: WireError.Code, at offset: Int
    ) -> Vector? { subject.refusal(slug, comment, flag, packet, code.rawValue, at: offset) }

    private func patched(_ offset: Int, _ bytes: [UInt8]) -> [UInt8] {
        var packet = good.bytes
        packet.replaceSubrange(offset..<(offset + bytes.count), with: bytes)
        if framing == .v2_1 { RawPacket.sign(&packet) }
        return packet
    }

    private func length(_ length: Int) -> [UInt8] {
        framing == .v2_2
            ? [UInt8](littleEndian: UInt16(truncatingIfNeeded: length))
            : [UInt8](littleEndian: UInt32(truncatingIfNeeded: length))
    }

    /// Returns a valid packet, but with `length` as the stated length of its capability name.
    private func withNameLength(_ length: Int) -> [UInt8] { patched(nameLengthOffset, subject.lengthBytes(length)) }

    private var headers: [Vector] {
        let bytes = good.bytes
        let shortest = framing.minimumLength - 1
        var vectors = [
            subject.reading("good", "a valid packet", [.ordinary], bytes),
            refusal("nothing", "no bytes", .badLength, [], .packetTooShort, at: 0),
            refusal(
                "short", "one byte shorter than the smallest packet", .badLength, Array(bytes.prefix(shortest)),
                .packetTooShort, at: shortest),
            refusal("magic/last", "begins with P4CL", .badMagic, patched(3, Array("L".utf8)), .badMagic, at: 0),
            refusal("magic/case", "begins with p4ck", .badMagic, patched(0, Array("p4ck".utf8)), .badMagic, at: 0),
            refusal(
                "magic/zero", "begins with four zero bytes", .badMagic, patched(0, [0, 0, 0, 0]), .badMagic, at: 0),
        ]
        if framing == .v2_1 { vectors += checksums }
        return vectors.compactMap { $0 }
    }

    private var checksums: [Vector?] {
        let bytes = good.bytes
        var flipped = bytes
        flipped[bytes.count - 1] ^= 0x80
        var whole = bytes
        whole.store(littleEndian: Checksum.compute(bytes.span.bytes), at: 4)
        var zero = bytes
        zero.replaceSubrange(4..<8, with: [0, 0, 0, 0])
        let swapped = Array(bytes[..<4] + bytes[4..<8].reversed() + bytes[8...])
        return [
            refusal("crc/data", "the last bit of the packet is wrong", .badChecksum, flipped, .badChecksum, at: 4),
            refusal("crc/whole", "a checksum of the whole packet", .badChecksum, whole, .badChecksum, at: 4),
            refusal("crc/zero", "a checksum of zero", .badChecksum, zero, .badChecksum, at: 4),
            refusal(
                "crc/order", "the bytes of the checksum in reverse order", .badChecksum, swapped, .badChecksum, at: 4),
            refusal("crc/cut", "the last byte is missing", .badChecksum, bytes.dropLast(), .badChecksum, at: 4),
        ]
    }

    private var sizes: [Vector] {
        guard framing != .v2_1 else { return [] }
        let bytes = good.bytes
        var vectors = [
            refusal("length/0", "a length of 0", .badLength, patched(4, length(0)), .packetTooShort, at: 4),
            refusal(
                "length/least", "a length one less than that of the smallest packet", .badLength,
                patched(4, length(framing.minimumLength - 1)), .packetTooShort, at: 4),
            refusal(
                "length/more", "a length one more than the number of bytes", .badLength,
                patched(4, length(bytes.count + 1)), .lengthMismatch, at: 4),
            refusal(
                "length/less", "a length one less than the number of bytes", .badLength,
                patched(4, length(bytes.count - 1)), .lengthMismatch, at: 4),
            refusal("cut", "the last byte is missing", .badLength, bytes.dropLast(), .lengthMismatch, at: 4),
            refusal("behind", "a byte after the packet", .badLength, bytes + [0], .lengthMismatch, at: 4),
        ]
        if framing == .v2_2 {
            for (slug, comment, undefined) in [
                ("undefined/low", "the bytes after the length are not zero", (UInt16(1), UInt16(0))),
                ("undefined/high", "the bytes after the version are not zero", (0, 0x8000)),
            ] {
                var packet = good
                packet.undefined = undefined
                vectors.append(subject.reading(slug, comment, [.undefinedBytes], packet.bytes, isStrict: false))
            }
        } else {
            for value in [0x10000, 0x7FFF_FFFF, 0x8000_0000, 0xFFFF_FFFF] {
                let hex = "0x" + String(value, radix: 16)
                vectors.append(
                    refusal(
                        "length/\(hex)", "a length of \(hex)", .badLength, patched(4, length(value)), .packetTooLong,
                        at: 4))
            }
            vectors.append(largest)
        }
        return vectors.compactMap { $0 }
    }

    /// A packet of 65,515 bytes, the maximum length that 4.0 and later accept.
    private var largest: Vector? {
        let room = Framing.maximumLengthSince4_0 - good.bytes.count
        guard let text = subject.nodes(content).last(where: { $0.kind == .text }) else { return nil }
        let filler = Filler(
            .small, fields: subject.candidate.fields,
            choices: [
                text.name.description: .text([UInt8](repeating: UInt8(ascii: "a"), count: Int(text.text.length) + room))
            ])
        guard let content = subject.content(filler, maximumLength: Framing.maximumLength) else { return nil }
        return subject.reading(
            "largest", "a packet of 65515 bytes, the largest size that every release accepts", [.largest],
            subject.raw([content]).bytes)
    }

    private var names: [Vector] {
        let bytes = good.bytes
        let rest = bytes.count - framing.fixedHeaderSize
        var vectors = [
            refusal(
                "name/0", "the capability name is empty", .badCapability,
                withNameLength(0), .badCapabilityLength, at: nameLengthOffset),
            refusal(
                "name/type", "the capability name leaves only 3 bytes for the type", .badCapability,
                withNameLength(rest - 3), .capabilityPastEnd, at: nameLengthOffset),
            refusal(
                "name/past", "the capability name is one byte longer than the rest of the packet", .badCapability,
                withNameLength(rest + 1), .capabilityPastEnd, at: nameLengthOffset),
            refusal(
                "name/most", "the capability name has the largest possible length", .badCapability,
                withNameLength(framing == .v2_3 ? 0xFFFF : Int(Int32.max)), .capabilityPastEnd, at: nameLengthOffset),
        ]
        if framing != .v2_3 {
            for value in [-1, Int(Int32.min)] {
                vectors.append(
                    refusal(
                        "name/\(value)", "the capability name has a length of \(value)", .badCapability,
                        withNameLength(value), .badCapabilityLength, at: nameLengthOffset))
            }
        }
        var unknown = good
        unknown.capability = Array("no-such-capability".utf8)
        vectors.append(
            subject.refusal(
                "capability", "an unknown capability", .undeclared, unknown.bytes, "undeclaredCapability",
                at: unknown.bodyOffset - 4))
        var prefixed = good
        prefixed.capability.append(0)
        vectors.append(
            subject.refusal(
                "capability/zero", "a capability name that ends with a zero byte", .undeclared, prefixed.bytes,
                "undeclaredCapability", at: prefixed.bodyOffset - 4))
        for type in [Int32.max, .min] {
            var packet = good
            packet.type = type
            vectors.append(
                subject.refusal(
                    "type/\(type)", "the unknown type \(type)", .undeclared, packet.bytes, "undeclaredType",
                    at: packet.bodyOffset - 4))
        }
        if subject.hasTrailer {
            for count in 0..<3 {
                var packet = good
                packet.body = []
                packet.trailer = Array(repeating: 1, count: count)
                vectors.append(
                    refusal(
                        "trailer/\(count)", "\(4 * count) bytes after the type instead of a trailer of 12",
                        .missingTrailer, packet.bytes, .trailerMissing, at: packet.bodyOffset))
            }
        }
        return vectors.compactMap { $0 }
    }

    private var bridges: [Vector] {
        let bridge = Routing(bridgeFrom: 1, to: 2, source: 3)
        var missing = subject.raw([content], routing: bridge)
        missing.body = []
        missing.trailer.removeFirst()
        return [
            subject.reading(
                "bridge", "the trailer contains source cluster, destination cluster, source and 0xC0000000",
                [.bridge], subject.raw([content], routing: bridge).bytes),
            refusal(
                "bridge/short", "12 bytes after the type instead of a bridge trailer of 16",
                .missingTrailer,
                missing.bytes, .trailerMissing, at: missing.bodyOffset),
        ].compactMap { $0 }
    }

    private var streams: [Vector] {
        let first = good.bytes
        let other = subject.content(Filler(.empty, fields: subject.candidate.fields)) ?? []
        let second = subject.raw([other]).bytes
        let two = first + second
        let places = [0..<first.count, first.count..<two.count]
        var vectors: [Vector?] = [
            stream("together", "two packets in one read", two, [two.count], places),
            stream("bytes", "two packets, read byte by byte", two, Array(repeating: 1, count: two.count), places),
            stream("magic", "the first read ends inside P4CK", two, [2, two.count - 2], places),
            stream("length", "the first read ends inside the length", two, [5, two.count - 5], places),
            stream(
                "name", "the first read ends inside the name", two, [framing.fixedHeaderSize + 1, 3, two.count],
                places),
            stream("seam", "the first read ends with the first packet", two, [first.count, second.count], places),
            stream(
                "across", "the first read ends one byte into the second packet", two,
                [first.count + 1, second.count - 1], places),
            broken("magic", "the second packet does not begin with P4CK", first + [0x21], first.count, .badMagic, 0),
            broken(
                "short", "the second packet has a length of 0", first + second[..<4] + [0, 0, 0, 0], first.count,
                .packetTooShort, 4),
        ]
        if framing == .v2_3 {
            vectors.append(
                broken(
                    "long", "the second packet has a length of 65536", first + second[..<4] + [0, 0, 1, 0], first.count,
                    .packetTooLong, 4))
        } else {
            let null = first + [0, 0, 0, 0] + second
            let places = [0..<first.count, (first.count + 4)..<null.count]
            let comment = "four zero bytes after the first packet: a null string that its length does not include"
            vectors.append(stream("null", comment, null, [null.count], places, .uncountedNullString))
            vectors.append(
                stream(
                    "null/bytes", comment + ", read byte by byte", null, Array(repeating: 1, count: null.count), places,
                    .uncountedNullString))
            vectors.append(
                broken(
                    "null/first", "four zero bytes before the first packet", [0, 0, 0, 0] + first, 0, .badMagic, 0)
            )
        }
        return vectors.compactMap { $0 }
    }

    private func stream(
        _ slug: String, _ comment: String, _ bytes: [UInt8], _ fragments: [Int], _ packets: [Range<Int>],
        _ flag: VectorFlag = .fragmented
    ) -> Vector? {
        let reading = StreamReading(bytes, framing: framing, fragments: fragments)
        guard reading.error == nil, reading.packets == packets.map({ Array(bytes[$0]) }) else { return nil }
        return Vector(
            slug: "stream/\(slug)", comment: comment, flags: [flag], packet: bytes,
            expectation: .stream(fragments: fragments, packets: packets, error: nil))
    }

    private func broken(
        _ slug: String, _ comment: String, _ bytes: [UInt8], _ first: Int, _ code: WireError.Code, _ offset: Int
    ) -> Vector? {
        let error = WireError(code, at: offset)
        let packets = first > 0 ? [0..<first] : []
        for fragments in [[bytes.count], Array(repeating: 1, count: bytes.count)] {
            let reading = StreamReading(bytes, framing: framing, fragments: fragments)
            guard reading.error == error, reading.packets == packets.map({ Array(bytes[$0]) }) else { return nil }
        }
        return Vector(
            slug: "broken/\(slug)", comment: comment, flags: [code == .badMagic ? .badMagic : .badLength],
            packet: bytes,
            expectation: .stream(fragments: [bytes.count], packets: packets, error: error))
    }
}
