/// An IPv4 or IPv6 address, stored as two numbers without allocating memory.
@frozen
public struct IPAddress: Hashable, Sendable, BitwiseCopyable {
    /// The first eight bytes of an IPv6 address in network order; 0 for IPv4.
    public let high: UInt64
    /// The last eight bytes of an IPv6 address, or the four bytes of an IPv4 address, in network order.
    public let low: UInt64
    /// True for IPv6 addresses, including IPv4-mapped ones.
    public let isIPv6: Bool

    /// `0.0.0.0`, which also stands for an unknown sender.
    public static let unspecified = IPAddress(ipv4: 0)

    /// Creates an IPv4 address: `0x7F000001` is 127.0.0.1.
    @inlinable
    public init(ipv4: UInt32) {
        self.high = 0
        self.low = UInt64(ipv4)
        self.isIPv6 = false
    }

    /// Creates an IPv4 address from its four numbers.
    @inlinable
    public init(_ first: UInt8, _ second: UInt8, _ third: UInt8, _ fourth: UInt8) {
        self.init(ipv4: UInt32(first) << 24 | UInt32(second) << 16 | UInt32(third) << 8 | UInt32(fourth))
    }

    /// Creates an IPv6 address. The most significant byte of `high` is the first byte of the address.
    @inlinable
    public init(ipv6High high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
        self.isIPv6 = true
    }

    /// The IPv4 address inside an IPv4-mapped address (`::ffff:a.b.c.d`); otherwise the address itself. Use it to
    /// compare peers, because sockets for both families report IPv4 peers in the mapped form.
    package var unmapped: IPAddress {
        isIPv6 && high == 0 && low >> 32 == 0xFFFF ? IPAddress(ipv4: UInt32(truncatingIfNeeded: low)) : self
    }

    /// The address by which connection limits identify a host. For IPv6, it contains only the first 64 bits, because
    /// one host can use a whole /64 network.
    package var hostPrefix: IPAddress {
        let address = unmapped
        return address.isIPv6 ? IPAddress(ipv6High: high, low: 0) : address
    }
}

extension IPAddress {
    /// Whether only this machine can reach the address.
    package var isLoopback: Bool {
        let address = unmapped
        return address.isIPv6 ? address.high == 0 && address.low == 1 : address.low >> 24 == 127
    }
}

// MARK: Text

extension IPAddress {
    /// Reads `10.0.0.7` or `2001:db8::7`, without brackets. Returns nil for all other texts, including host names.
    public init?(_ text: some StringProtocol) {
        if let value = IPAddress.dottedDecimal(text) {
            self.init(ipv4: value)
        } else if let (high, low) = IPAddress.hexadecimalGroups(text) {
            self.init(ipv6High: high, low: low)
        } else {
            return nil
        }
    }

    private static func dottedDecimal(_ text: some StringProtocol) -> UInt32? { String(text).withBytes(dottedDecimal) }

    /// Reads the four numbers of an IPv4 address without allocating memory.
    package static func dottedDecimal(_ text: RawSpan) -> UInt32? {
        var (value, part, digits, dots): (UInt32, UInt32, Int, Int) = (0, 0, 0, 0)
        for index in 0..<text.byteCount {
            let byte = text.uint8(uncheckedAt: index)
            if byte == UInt8(ascii: "."), digits > 0, dots < 3 {
                (value, part, digits, dots) = (value << 8 | part, 0, 0, dots + 1)
                continue
            }
            // Leading zeros are refused, because some programs read them as octal.
            guard (0x30...0x39).contains(byte), digits == 0 || part > 0 else { return nil }
            (part, digits) = (part * 10 + UInt32(byte - 0x30), digits + 1)
            guard part < 256 else { return nil }
        }
        return dots == 3 && digits > 0 ? value << 8 | part : nil
    }

    private static func hexadecimalGroups(_ text: some StringProtocol) -> (high: UInt64, low: UInt64)? {
        guard text.utf8.count <= 45, text.contains(":") else { return nil }
        var before: [UInt16] = []
        var after: [UInt16] = []
        var seesGap = false
        var parts = text.split(separator: ":" as Character, omittingEmptySubsequences: false).map { String($0) }
        // `::` at the beginning or end gives two empty parts. Removes one, so that each `::` is exactly one empty part.
        let beginsWithGap = parts.count > 2 && parts[0].isEmpty && parts[1].isEmpty
        if beginsWithGap { parts.removeFirst() }
        if parts.count > (beginsWithGap ? 1 : 2), parts[parts.count - 1].isEmpty, parts[parts.count - 2].isEmpty {
            parts.removeLast()
        }
        for (index, part) in parts.enumerated() {
            if part.isEmpty {
                guard !seesGap else { return nil }
                seesGap = true
                continue
            }
            var groups: [UInt16] = []
            if index == parts.count - 1, let embedded = dottedDecimal(part) {
                groups = [UInt16(embedded >> 16), UInt16(embedded & 0xFFFF)]
            } else {
                guard part.utf8.count <= 4, !part.hasPrefix("+"), !part.hasPrefix("-"),
                    let group = UInt16(part, radix: 16)
                else { return nil }
                groups = [group]
            }
            if seesGap { after += groups } else { before += groups }
        }
        let missing = 8 - before.count - after.count
        guard seesGap ? missing >= 1 : missing == 0 else { return nil }
        let groups = before + [UInt16](repeating: 0, count: missing) + after
        let halves = [groups[0..<4], groups[4..<8]].map { $0.reduce(UInt64(0)) { $0 << 16 | UInt64($1) } }
        return (halves[0], halves[1])
    }
}

extension IPAddress: CustomStringConvertible {
    /// Dotted decimal, or the IPv6 notation of RFC 5952 with embedded IPv4 addresses as `inet_ntop` writes them.
    public var description: String {
        guard isIPv6 else { return dottedDecimal }
        var groups = [UInt16](repeating: 0, count: 8)
        for index in 0..<4 {
            groups[index] = UInt16(truncatingIfNeeded: high >> UInt64(48 - 16 * index))
            groups[index + 4] = UInt16(truncatingIfNeeded: low >> UInt64(48 - 16 * index))
        }
        let zeros = longestZeros(groups)
        if zeros == 0..<6 || (zeros == 0..<5 && groups[5] == 0xFFFF) {
            return (zeros.count == 6 ? "::" : "::ffff:") + dottedDecimal
        }
        let hexadecimal = groups.map { String($0, radix: 16) }
        guard zeros.count >= 2 else { return hexadecimal.joined(separator: ":") }
        return hexadecimal[..<zeros.lowerBound].joined(separator: ":") + "::"
            + hexadecimal[zeros.upperBound...].joined(separator: ":")
    }

    private var dottedDecimal: String {
        "\(low >> 24 & 0xFF).\(low >> 16 & 0xFF).\(low >> 8 & 0xFF).\(low & 0xFF)"
    }

    private func longestZeros(_ groups: [UInt16]) -> Range<Int> {
        var longest = 0..<0
        var start = 0
        for index in 0...8 where index == 8 || groups[index] != 0 {
            if index - start > longest.count { longest = start..<index }
            start = index + 1
        }
        return longest
    }
}
