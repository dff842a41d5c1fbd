/// The promises between the two servers of a pair, by which a drained one leaves all tags to the other (FO-19). This is a
/// state machine without files or clocks.
///
/// The caller acts on the more careful of two states until it has stored the next one, and announces only stored states.
package struct Waivers: Hashable, Sendable {
    /// The waiver of one drain. Its end is later than its beginning, so the greater of two values is always the newer one.
    package struct Waiver: Hashable, Comparable, Sendable {
        /// The time of the order to drain.
        var time: UInt64 = 0
        package internal(set) var isOpen = false

        package static func < (left: Self, right: Self) -> Bool {
            (left.time, left.isOpen ? 0 : 1) < (right.time, right.isOpen ? 0 : 1)
        }
    }

    /// What a node knows at one moment.
    package struct Situation: Sendable {
        /// The latest announcement of the other server; nil if it has made none.
        package var partner: Waivers?
        package var isPartnerAlive = false
        /// The latest orders about the drain of this server, and of the other one.
        package var drain: Order?
        package var partnersDrain: Order?
        /// Whether this node has a lease.
        package var isOwner = false
        /// Whether it would lose a tag if it needed a majority.
        package var needsWaiver = false
        /// Whether an operator has stated that the other server is off.
        package var isAlone = false

        package init() {}
    }

    /// While this is open, the node asks for no lease.
    package private(set) var given = Waiver()
    /// While this is open, the node needs no majority.
    package private(set) var held = Waiver()

    package static let key = Array("failover/waivers".utf8)

    package init() {}

    package func next(in situation: Situation) -> Waivers {
        var next = self
        if let partner = situation.partner {
            // The other server ends the waiver, or reminds a node of it that has lost its disk.
            next.given = max(given, partner.held)
            if situation.isPartnerAlive { next.held = max(held, partner.given) }
            // If both servers were drained, the first one that returns would wait for the other.
            if let drain = situation.drain, drain.drains, situation.partnersDrain?.drains != true, !situation.isOwner {
                next.given = max(next.given, Waiver(time: drain.time, isOpen: true))
            }
        }
        if situation.isAlone { next.given.isOpen = false }
        if let order = situation.partnersDrain, !order.drains, order.time > next.held.time, !situation.needsWaiver {
            next.held.isOpen = false
        }
        return next
    }

    // MARK: Bytes

    /// The time and the state of the given waiver, and then those of the held one, such as `0 ended 1800000000000 open`.
    package var value: [UInt8] {
        Array([given, held].map { "\($0.time) \($0.isOpen ? "open" : "ended")" }.joined(separator: " ").utf8)
    }

    package init?(value: some Collection<UInt8>) {
        let words = String(decoding: value.prefix(80), as: UTF8.self).split(whereSeparator: \.isWhitespace)
        func waiver(at index: Int) -> Waiver? {
            guard let time = UInt64(words[index]), ["open", "ended"].contains(words[index + 1]) else { return nil }
            return Waiver(time: time, isOpen: words[index + 1] == "open")
        }
        guard words.count == 4, let given = waiver(at: 0), let held = waiver(at: 2) else { return nil }
        self.given = given
        self.held = held
    }

    private static func header(_ partner: Int32) -> [UInt8] {
        Array("opensips-bin failover waivers 1\n\(partner) ".utf8)
    }

    package func file(beside partner: Int32) -> [UInt8] { Self.header(partner) + value + [UInt8(ascii: "\n")] }

    /// Returns nil if the file is damaged, or is about another server.
    package init?(file: [UInt8], beside partner: Int32) {
        guard file.starts(with: Self.header(partner)) else { return nil }
        self.init(value: file.dropFirst(Self.header(partner).count))
    }
}

extension Order {
    /// Whether the order withdraws a server.
    package var drains: Bool { if case .drain(_, true) = content { true } else { false } }
}
