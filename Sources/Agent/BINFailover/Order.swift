package import BINMessages

/// An order of an operator, which a node announces as a key in its shared state (Spec/extensions/failover.md).
package struct Order: Hashable, Sendable {
    package enum Content: Hashable, Sendable {
        /// Withdraw a server from all tags, or allow it to have tags again.
        case drain(Int32, Bool)
        case move(WireName, to: Int32)
    }

    package var content: Content
    /// When the order was given, as Unix time in milliseconds. Of two orders about the same subject, the later one counts.
    package var time: UInt64

    /// The end of the year 9999. An order with the greatest time could never be replaced.
    private static let latest: UInt64 = 253_402_300_800_000
    private static let drainPrefix = Array("failover/drain/".utf8)
    private static let movePrefix = Array("failover/move/".utf8)

    package init(_ content: Content, at time: UInt64) {
        self.content = content
        self.time = time
    }

    /// Reads an order from a key and its value; nil if they are not an order.
    package init?(key: [UInt8], value: [UInt8]) {
        let words = String(decoding: value.prefix(64), as: UTF8.self).split(separator: " ")
        guard words.count == 2, let number = Int32(words[0]), let time = UInt64(words[1]), time <= Self.latest
        else { return nil }
        if key.starts(with: Self.drainPrefix) {
            guard let node = Int32(String(decoding: key.dropFirst(Self.drainPrefix.count), as: UTF8.self)), node > 0,
                number == 0 || number == 1
            else { return nil }
            self.init(.drain(node, number == 1), at: time)
        } else if key.starts(with: Self.movePrefix), number > 0 {
            self.init(.move(WireName(bytes: Array(key.dropFirst(Self.movePrefix.count))), to: number), at: time)
        } else {
            return nil
        }
    }

    package var key: [UInt8] {
        switch content {
        case .drain(let node, _): Self.drainPrefix + Array("\(node)".utf8)
        case .move(let tag, _): Self.movePrefix + tag.bytes
        }
    }

    package var value: [UInt8] {
        let number: Int32 =
            switch content {
            case .drain(_, let isDrained): isDrained ? 1 : 0
            case .move(_, let node): node
            }
        return Array("\(number) \(time)".utf8)
    }
}
