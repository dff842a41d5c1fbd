import BINWire

extension PacketWriter {
    /// Sorts the last parts of an unfinished packet by their bytes. `places` has their positions from `start` on.
    mutating func sort(_ places: inout [Range<Int>], from start: Int) throws(WireError) {
        let written = written.extracting(start..<offset).array
        places.sort { left, right in
            let length = min(left.count, right.count)
            let (first, second) = (left.lowerBound - start, right.lowerBound - start)
            for index in 0..<length where written[first + index] != written[second + index] {
                return written[first + index] < written[second + index]
            }
            return left.count < right.count
        }
        rewind(to: start)
        let source = unsafe written.span.bytes
        for place in places { try writeRaw(source.extracting((place.lowerBound - start)..<(place.upperBound - start))) }
    }
}
