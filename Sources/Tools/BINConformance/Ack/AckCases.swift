import BINWire

extension ConformanceCase {
    static var ackCases: [ConformanceCase] { numberingCases + resumingCases + invalidStreamCases }

    private typealias Sender = AckConversation

    private static var numberingCases: [ConformanceCase] {
        [
            ConformanceCase(
                ack: 1, ["AK-2", "AK-9", "AK-10"], sent: "OPEN of a new stream in pieces, then 100 packets",
                expected: "ACK 0, then numbers that never fall and end at 100"
            ) { sender, _ in
                let first = try await sender.open(Sender.newStream(), pieces: 7)
                try await sender.connection.write(Sender.packets(100), pieces: 9)
                let last = try await sender.settle(at: 100)
                return .check(first == 0 && last == 100 && sender.acks == sender.acks.sorted(), sender.summary)
            },
            ConformanceCase(
                ack: 2, ["AK-10"], sent: "two packets and half of a third", expected: "ACK 2"
            ) { sender, _ in
                try await sender.open(Sender.newStream())
                try await sender.connection.write(Array(Sender.packets(3).dropLast(50)))
                return .check(try await sender.settle(at: 2) == 2, sender.summary)
            },
            ConformanceCase(
                ack: 3, ["AK-4"], sent: "a packet, and an envelope with five packets",
                expected: "ACK 6, unless the target accepts no envelopes"
            ) { sender, _ in
                try await sender.open(Sender.newStream())
                try await sender.connection.write(Sender.packets(1) + Sender.envelope(of: 5))
                let last = try await sender.settle(at: 6) ?? 0
                if sender.connection.isEnded, last <= 1 { throw SkippedCase("the target accepts no envelopes") }
                return .check(last == 6, sender.summary)
            },
            ConformanceCase(
                ack: 4, ["AK-1"], sent: "three packets on one stream, and then one packet on another",
                expected: "ACK 3 and ACK 1"
            ) { sender, target in
                try await sender.open(Sender.newStream())
                try await sender.connection.write(Sender.packets(3))
                return try await Sender.with(target) { other in
                    try await other.open(Sender.newStream())
                    try await other.connection.write(Sender.packets(1))
                    let lasts = [try await sender.settle(at: 3), try await other.settle(at: 1)]
                    return .check(lasts == [3, 1], "\(sender.summary); \(other.summary)")
                }
            },
        ]
    }

    private static var resumingCases: [ConformanceCase] {
        [
            ConformanceCase(
                ack: 5, ["AK-9"], sent: "OPEN of an unknown stream with `confirmed` 2^40, then three packets",
                expected: "ACK 2^40, and then a number that is higher by 3"
            ) { sender, _ in
                let start: UInt64 = 1 << 40
                let first = try await sender.open(Sender.newStream(), confirmed: start)
                try await sender.connection.write(Sender.packets(3))
                let last = try await sender.settle(at: start + 3)
                return .check(first == start && last == start + 3, sender.summary)
            },
            ConformanceCase(
                ack: 6, ["AK-9", "AK-12"],
                sent: "three packets; on a later connection, OPEN with `confirmed` 0, and two packets",
                expected: "ACK 3 as the answer to that OPEN, and then ACK 5"
            ) { sender, target in
                let stream = Sender.newStream()
                try await sender.open(stream)
                try await sender.connection.write(Sender.packets(3))
                _ = try await sender.settle(at: 3)
                sender.connection.close()
                return try await Sender.with(target) { later in
                    let first = try await later.open(stream)
                    try await later.connection.write(Sender.packets(2))
                    let last = try await later.settle(at: 5)
                    return .check(first == 3 && last == 5, later.summary)
                }
            },
            ConformanceCase(
                ack: 7, ["AK-13"], sent: "OPEN of one stream on two connections",
                expected: "the first connection is closed"
            ) { sender, target in
                let stream = Sender.newStream()
                try await sender.open(stream)
                return try await Sender.with(target) { later in
                    try await later.open(stream)
                    let isClosed = try await sender.isClosed()
                    return .check(isClosed && !later.connection.isEnded, "it is \(isClosed ? "closed" : "open")")
                }
            },
        ]
    }

    private static var invalidStreamCases: [ConformanceCase] {
        [
            ConformanceCase(ack: 8, ["AK-2"], sent: "a packet, and only then OPEN", expected: "no ACK") { sender, _ in
                let open = StreamControl.open(stream: Sender.newStream(), confirmed: 0).packet
                try await sender.connection.write(Sender.packets(1) + open)
                try await Task.sleep(for: .milliseconds(500))
                return .check(sender.acks.isEmpty, sender.summary)
            },
            ConformanceCase(
                ack: 9, ["AK-3"], sent: "OPEN with `confirmed` 2^64 − 1",
                expected: "no ACK, and the connection is closed"
            ) { sender, _ in
                try await sender.connection.write(
                    StreamControl.open(stream: Sender.newStream(), confirmed: .max).packet)
                let isClosed = try await sender.isClosed()
                return .check(isClosed && sender.acks.isEmpty, "\(sender.summary); \(isClosed ? "closed" : "open")")
            },
            ConformanceCase(
                ack: 10, ["AK-14"], sent: "an envelope with a wrong checksum, and a packet",
                expected: "only ACK 0, and the connection is closed"
            ) { sender, _ in
                try await sender.open(Sender.newStream())
                var damaged = try Sender.envelope(of: 5)
                damaged[40] ^= 1
                try await sender.connection.write(damaged + Sender.packets(1))
                let isClosed = try await sender.isClosed()
                return .check(isClosed && sender.acks.last == 0, "\(sender.summary); \(isClosed ? "closed" : "open")")
            },
        ]
    }
}
