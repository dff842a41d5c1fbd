import BINWire

/// The position of an element of a set, or of an entry of a dictionary, in an unfinished packet.
@usableFromInline
struct WrittenPart {
    fileprivate let start: UInt32
    fileprivate let end: UInt32
    /// Eight of its bytes as a number, which orders most parts.
    fileprivate var key: UInt64 = 0

    @usableFromInline
    init(from start: Int, to end: Int) {
        self.start = UInt32(truncatingIfNeeded: start)
        self.end = UInt32(truncatingIfNeeded: end)
    }
}

extension PacketWriter {
    /// Sorts the last parts of an unfinished packet by their bytes. `parts` has them in their present order.
    mutating func sort(_ parts: inout [WrittenPart]) throws(WireError) {
        let (start, end) = (Int(parts[0].start), offset)
        // Safe: the copy fills the memory, and the span ends with it.
        unsafe try withUnsafeTemporaryAllocation(byteCount: end - start + 8, alignment: 8) { memory in
            unsafe memory.baseAddress?.copy(written.extracting(start..<end))
            unsafe memory.storeBytes(of: 0, toByteOffset: end - start, as: UInt64.self)
            let bytes = unsafe memory.bytes
            PartSorter(bytes: bytes, origin: start).sort(&parts)
            rewind(to: start)
            return Result { () throws(WireError) in
                for part in parts {
                    try writeRaw(bytes.extracting((Int(part.start) - start)..<(Int(part.end) - start)))
                }
            }
        }.get()
    }
}

/// Sorts parts by one byte after the other (a radix sort), which needs no comparisons until few parts are left.
private struct PartSorter: ~Escapable {
    /// The bytes of all parts, and eight more.
    let bytes: RawSpan
    /// The offset of `bytes` in the packet.
    let origin: Int

    /// The number of parts up to which comparing them is faster.
    private static var few: Int { 24 }

    @_lifetime(copy bytes)
    init(bytes: RawSpan, origin: Int) {
        self.bytes = bytes
        self.origin = origin
    }

    func sort(_ parts: inout [WrittenPart]) {
        guard parts.count > Self.few else {
            var all = parts.mutableSpan
            return insertionSort(&all, 0..<all.count, from: 0)
        }
        var spare = parts
        var all = parts.mutableSpan
        var moved = spare.mutableSpan
        // The parts of each group agree in their first `depth` bytes.
        var groups = [(range: 0..<all.count, depth: 0)]
        while let (range, depth) = groups.popLast() {
            var difference: UInt64 = 0
            var hasMore = false
            for index in range {
                all[index].key = key(of: all[index], from: depth)
                difference |= all[index].key ^ all[range.lowerBound].key
                hasMore = hasMore || Int(all[index].end - all[index].start) > depth + 8
            }
            guard difference != 0 else {
                if hasMore { groups.append((range, depth + 8)) }
                continue
            }
            let equalBytes = difference.leadingZeroBitCount / 8
            distribute(&all, range, by: equalBytes, through: &moved) { all, group in
                let next = depth + equalBytes + 1
                if group.count > Self.few {
                    groups.append((group, next))
                } else {
                    insertionSort(&all, group, from: next)
                }
            }
        }
    }

    /// Orders parts by one byte of their keys, and passes on each group of several parts with the same byte.
    private func distribute(
        _ all: inout MutableSpan<WrittenPart>, _ range: Range<Int>, by place: Int,
        through moved: inout MutableSpan<WrittenPart>, _ body: (inout MutableSpan<WrittenPart>, Range<Int>) -> Void
    ) {
        func byte(_ part: WrittenPart) -> Int { Int(UInt8(truncatingIfNeeded: part.key &>> (56 &- 8 &* place))) }
        var next = InlineArray<256, UInt16>(repeating: 0)
        var (least, greatest) = (255, 0)
        for index in range {
            let value = byte(all[index])
            next[value] &+= 1
            least = min(least, value)
            greatest = max(greatest, value)
        }
        var start = UInt16(range.lowerBound)
        for value in least...greatest { start &+= exchange(&next[value], with: start) }
        for index in range {
            let part = all[index]
            moved[Int(next[byte(part)])] = part
            next[byte(part)] &+= 1
        }
        for index in range { all[index] = moved[index] }
        var first = range.lowerBound
        for value in least...greatest {
            let end = Int(next[value])
            if end - first > 1 { body(&all, first..<end) }
            first = end
        }
    }

    private func insertionSort(_ all: inout MutableSpan<WrittenPart>, _ range: Range<Int>, from depth: Int) {
        for index in range {
            var part = all[index]
            part.key = key(of: part, from: depth)
            var place = index
            while place > range.lowerBound, isBefore(part, all[place - 1], from: depth) {
                all[place] = all[place - 1]
                place -= 1
            }
            all[place] = part
        }
    }

    @inline(always)
    private func isBefore(_ left: WrittenPart, _ right: WrittenPart, from depth: Int) -> Bool {
        guard left.key == right.key else { return left.key < right.key }
        for next in stride(from: depth + 8, to: Int(left.end - left.start), by: 8) {
            let (first, second) = (key(of: left, from: next), key(of: right, from: next))
            if first != second { return first < second }
        }
        return false
    }

    /// Returns eight bytes, and zeros after the end. No part begins with another one, because each says where it ends.
    @inline(always)
    private func key(of part: WrittenPart, from depth: Int) -> UInt64 {
        let length = Int(part.end &- part.start) &- depth
        guard length > 0 else { return 0 }
        let word = bytes.uint64(uncheckedAt: Int(part.start) &- origin &+ depth).byteSwapped
        return length >= 8 ? word : word & ~(UInt64.max &>> (8 &* length))
    }
}
