import BINWire

/// Reads bytes that were pasted as hexadecimal text: from tcpdump, Wireshark, xxd, hexdump, od, or a program's source.
package enum HexDump {
    /// The largest text, in bytes.
    package static let sizeLimit = 16 << 20

    /// Returns a pcap file with the frames or BIN packets of a dump; nil if it has no BIN packet.
    ///
    /// A dump has no times. Packets without an IP header get the addresses 192.0.2.1 and 192.0.2.2.
    package static func capture(from text: [UInt8]) -> [UInt8]? { capture(of: blocks(in: text)) }

    /// Returns the same for the bytes of each frame or stream.
    static func capture(of blocks: [[UInt8]]) -> [UInt8]? {
        var options = CaptureFileWriter.Options()
        options.linkType = .rawIP
        var (writer, hasPacket) = (CaptureFileWriter(options), false)
        let origin = PacketOrigin(
            time: CaptureTime(nanosecondsSinceEpoch: 0), transport: .tcp,
            source: IPEndpoint(IPAddress(192, 0, 2, 1), port: 49152),
            destination: IPEndpoint(IPAddress(192, 0, 2, 2), port: 5555))
        for var block in blocks {
            // hexdump and od -x print words in the order of the machine.
            if block.starts(with: "4PKC".utf8) {
                for index in stride(from: 1, to: block.count, by: 2) { block.swapAt(index - 1, index) }
            }
            let start = block.firstRange(of: "P4CK".utf8)?.lowerBound
            hasPacket = hasPacket || start != nil
            if start != 0, let offset = [0, 14, 16, 20].first(where: { isIPPacket(block.dropFirst($0)) }) {
                let frame = Array(block[offset...])
                writer.append(frame: unsafe frame.span.bytes, originalLength: frame.count, at: origin.time)
            } else if let start {
                let packets = Array(block[start...])
                try? writer.append(unsafe packets.span.bytes, from: origin)
            }
        }
        return hasPacket ? writer.takeBytes() : nil
    }

    private static func isIPPacket(_ bytes: ArraySlice<UInt8>) -> Bool {
        let header = Array(bytes.prefix(40))
        guard header.count == 40, bytes.count <= 65_575 else { return false }
        return header[0] == 0x45 && [6, 17].contains(header[9]) || header[0] >> 4 == 6 && [6, 17].contains(header[6])
    }

    /// Returns the bytes of each dump. A dump ends at a line without bytes, or where the offsets begin again.
    private static func blocks(in text: [UInt8]) -> [[UInt8]] {
        var blocks: [[UInt8]] = [[]]
        /// The number of bytes in the latest line that had an offset.
        var width: Int?
        for line in text.trimmingPrefix("\u{FEFF}".utf8).split(whereSeparator: { $0 == 10 || $0 == 13 }) {
            let count = blocks[blocks.count - 1].count
            let words = words(in: line)
            var rest = words[...]
            if let first = words.first, let offset = offset(first.text, words, after: count, width: width) {
                rest.removeFirst()
                if offset == 0, count > 0 { blocks.append([]) }
                // The column of characters can look like digits.
                if offset > 0, offset < count { blocks[blocks.count - 1].removeLast(count - offset) }
            }
            let hasOffset = rest.count < words.count
            var bytes: [UInt8] = []
            for (index, word) in rest.enumerated() {
                guard
                    !hasOffset || index == 0
                        || word.gap < 3 && (word.gap < 2 || bytes.count == 8 && word.text.count == 2),
                    let part = [UInt8](hexadecimal: String(decoding: word.text, as: UTF8.self))
                else {
                    if !hasOffset { bytes = [] }
                    break
                }
                bytes += part
            }
            width = hasOffset ? bytes.count : nil
            if bytes.isEmpty, !hasOffset, count > 0 { blocks.append([]) }
            blocks[blocks.count - 1] += bytes
        }
        return blocks
    }

    /// Returns the value of the first word of a line, if that is an offset.
    private static func offset(_ word: [UInt8], _ words: [Word], after count: Int, width: Int?) -> Int? {
        let digits = String(decoding: word.last == UInt8(ascii: ":") ? word.dropLast() : word[...], as: UTF8.self)
        guard (4...8).contains(digits.count), let value = Int(digits, radix: 16), value >= 0 else { return nil }
        if digits.count < word.count { return value }
        guard words.count > 1 ? words[1].text.count < word.count || words[1].gap > 1 : width != nil else { return nil }
        // od counts in octal.
        return Int(digits, radix: 8) == count ? count : value <= count ? value : nil
    }

    /// A group of digits, and the number of spaces before it.
    private typealias Word = (text: [UInt8], gap: Int)

    private static func words(in line: ArraySlice<UInt8>) -> [Word] {
        var (words, gap): ([Word], Int) = ([], 0)
        for part in line.drop(while: " >\t".utf8.contains).split(
            omittingEmptySubsequences: false, whereSeparator: " \t".utf8.contains)
        {
            gap += 1
            var text = Array(part.filter { !",\"';{}".utf8.contains($0) })
            for mark in ["0x", "\\x"] { text.replace(mark.utf8, with: []) }
            // Wireshark and others put a colon between bytes.
            if text.count > 2, text[2] == UInt8(ascii: ":") { text.removeAll { $0 == UInt8(ascii: ":") } }
            guard !text.isEmpty else { continue }
            words.append((text, gap))
            gap = 0
        }
        return words
    }
}
