import BINWire

/// The packets of syncs, in a few large blocks.
///
/// The indexes of a replica grow while a sync arrives. With one array per packet, packets and indexes would alternate
/// in the heap, and freeing the packets would leave many partly used pages.
package struct SyncPackets: RandomAccessCollection, ExpressibleByArrayLiteral, Sendable {
    private var blocks: [[UInt8]] = []
    private var places: [(block: Int, range: Range<Int>)] = []

    private static let blockSize = 1 << 20

    package init(_ packets: some Sequence<[UInt8]>) { for packet in packets { append(packet.span.bytes) } }

    package init(arrayLiteral packets: [UInt8]...) { self.init(packets) }

    package var startIndex: Int { 0 }
    package var endIndex: Int { places.count }

    package subscript(packet: Int) -> [UInt8] { self[packet, 0..<places[packet].range.count] }

    /// - Parameter part: offsets from the start of the packet.
    subscript(packet: Int, part: Range<Int>) -> [UInt8] {
        let (block, range) = places[packet]
        return Array(blocks[block][range].dropFirst(part.lowerBound).prefix(part.count))
    }

    package mutating func append(_ packet: RawSpan) {
        if blocks.last.map({ $0.count + packet.byteCount > Self.blockSize }) ?? true {
            var block: [UInt8] = []
            if !blocks.isEmpty { block.reserveCapacity(Self.blockSize) }
            blocks.append(block)
        }
        let (last, start) = (blocks.count - 1, blocks[blocks.count - 1].count)
        blocks[last].append(packet)
        places.append((last, start..<start + packet.byteCount))
    }

    package mutating func popLast() -> [UInt8]? {
        guard let packet = last else { return nil }
        let block = places.removeLast().block
        blocks[block].removeLast(packet.count)
        return packet
    }

    /// Joins two lists without copying their blocks.
    package static func + (earlier: SyncPackets, later: SyncPackets) -> SyncPackets {
        var sum = earlier
        sum.places += later.places.map { ($0.block + earlier.blocks.count, $0.range) }
        sum.blocks += later.blocks
        return sum
    }
}
