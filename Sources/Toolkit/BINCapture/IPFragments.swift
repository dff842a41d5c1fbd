import BINWire

/// Reassembles fragmented IP packets in bounded memory. Where fragments overlap, the bytes received first are kept.
struct IPFragments {
    struct Key: Hashable {
        var source: IPAddress
        var destination: IPAddress
        var identification: UInt32
        /// The protocol number for IPv4; 0 for IPv6, whose identifications do not depend on the protocol.
        var transport: UInt8
    }

    /// The reassembled payload of an IP packet.
    struct Whole {
        var transport: UInt8
        var bytes: [UInt8]
    }

    private struct Partial {
        var bytes: [UInt8] = []
        /// The byte ranges received so far, in order. Adjacent ranges are merged.
        var ranges: [Range<Int>] = []
        var totalLength: Int?
        var transport: UInt8?
        var began: CaptureTime
    }

    private static let largestPayload = 65_535
    /// The maximum number of separate ranges per packet. Real packets have far fewer.
    private static let mostRanges = 1024

    private let limits: CaptureLimits
    private var partials: [Key: Partial] = [:]
    private var bufferedBytes = 0
    /// The number of IP packets dropped because fragments were missing or contradictory, or because memory was full.
    private(set) var abandoned: UInt64 = 0

    init(limits: CaptureLimits) {
        self.limits = limits
    }

    /// Adds a fragment. Returns the whole payload if this was the last missing fragment.
    mutating func receive(
        _ part: RawSpan, of packet: InternetPacket, _ fragment: InternetPacket.Fragment, at time: CaptureTime
    ) -> Whole? {
        let isIPv6 = packet.source.isIPv6
        let key = Key(
            source: packet.source, destination: packet.destination, identification: fragment.identification,
            transport: isIPv6 ? 0 : packet.transport)
        let end = fragment.offset + part.byteCount
        // The length of each fragment except the last must be a multiple of eight bytes.
        guard packet.missingBytes == 0, part.byteCount > 0, end <= IPFragments.largestPayload,
            !fragment.hasMore || part.byteCount % 8 == 0
        else {
            abandoned += 1
            return nil
        }
        dropAged(at: time)
        var partial = partials.removeValue(forKey: key) ?? Partial(began: time)
        bufferedBytes -= partial.bytes.count
        guard insert(part, at: fragment, transport: packet.transport, into: &partial) else {
            abandoned += 1
            return nil
        }
        if let total = partial.totalLength, partial.ranges == [0..<total], let transport = partial.transport {
            return Whole(transport: transport, bytes: partial.bytes)
        }
        makeRoom(for: partial.bytes.count)
        bufferedBytes += partial.bytes.count
        partials[key] = partial
        return nil
    }

    /// Copies the new bytes of a fragment. Returns false if the fragment contradicts earlier ones.
    private func insert(
        _ part: RawSpan, at fragment: InternetPacket.Fragment, transport: UInt8, into partial: inout Partial
    ) -> Bool {
        let range = fragment.offset..<(fragment.offset + part.byteCount)
        if !fragment.hasMore {
            guard partial.totalLength == nil || partial.totalLength == range.upperBound else { return false }
            partial.totalLength = range.upperBound
        }
        let farthest = Swift.max(partial.ranges.last?.upperBound ?? 0, range.upperBound)
        if let total = partial.totalLength, farthest > total { return false }
        if fragment.offset == 0, partial.transport == nil { partial.transport = transport }
        if partial.bytes.count < range.upperBound {
            partial.bytes.append(contentsOf: repeatElement(0, count: range.upperBound - partial.bytes.count))
        }
        var position = range.lowerBound
        var merged = range
        var kept: [Range<Int>] = []
        kept.reserveCapacity(partial.ranges.count + 1)
        for known in partial.ranges {
            if known.upperBound < range.lowerBound || known.lowerBound > range.upperBound {
                kept.append(known)
                continue
            }
            let gap = position..<Swift.max(known.lowerBound, position)
            copy(part, from: position - range.lowerBound, to: gap, &partial)
            position = Swift.max(position, known.upperBound)
            merged = Swift.min(merged.lowerBound, known.lowerBound)..<Swift.max(merged.upperBound, known.upperBound)
        }
        if position < range.upperBound {
            copy(part, from: position - range.lowerBound, to: position..<range.upperBound, &partial)
        }
        let place = kept.firstIndex { $0.lowerBound > merged.lowerBound } ?? kept.count
        kept.insert(merged, at: place)
        partial.ranges = kept
        return kept.count <= IPFragments.mostRanges
    }

    private func copy(_ part: RawSpan, from offset: Int, to range: Range<Int>, _ partial: inout Partial) {
        for index in 0..<range.count {
            partial.bytes[range.lowerBound + index] = part.uint8(uncheckedAt: offset + index)
        }
    }

    private mutating func dropAged(at time: CaptureTime) {
        guard !partials.isEmpty else { return }
        let oldest = time.nanosecondsSinceEpoch.subtractingReportingOverflow(limits.fragmentAge).partialValue
        for (key, partial) in partials where partial.began.nanosecondsSinceEpoch < oldest { drop(key) }
    }

    /// Drops the oldest incomplete packets until there is room for `count` more bytes.
    private mutating func makeRoom(for count: Int) {
        while !partials.isEmpty,
            partials.count >= limits.fragmentedPackets || bufferedBytes + count > limits.fragmentBytes
        {
            guard let oldest = partials.min(by: { $0.value.began < $1.value.began }) else { return }
            drop(oldest.key)
        }
    }

    private mutating func drop(_ key: Key) {
        guard let partial = partials.removeValue(forKey: key) else { return }
        bufferedBytes -= partial.bytes.count
        abandoned += 1
    }
}
