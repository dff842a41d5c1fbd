import BINWire

/// The faults and delays of a simulated network. Fractions are from 0 to 1.
package struct SimulatedNetwork: Sendable {
    /// The fraction of datagrams that are lost.
    package var loss = 0.0
    /// The fraction of datagrams that arrive twice.
    package var duplication = 0.0
    /// The fraction of datagrams that are delayed so much that later ones arrive first, by up to ``longestDelay``.
    package var straggling = 0.0
    /// The minimum and maximum delay of a packet, in nanoseconds.
    package var delay: ClosedRange<Int64> = 200_000...5_000_000
    /// The side of the partition, 0 or 1, for each node; empty without a partition.
    package var sides: [UInt8] = []
    /// Whether the partition blocks only packets from side 0 to side 1.
    package var isOneWay = false
    /// The blocked directions between two nodes, each encoded as source × 2³² + destination.
    package var deaf: Set<UInt64> = []

    static let longestDelay: Int64 = 3_000_000_000

    package init() {}

    /// Returns whether packets from one node can reach another.
    func isOpen(from source: Int, to destination: Int) -> Bool {
        if !deaf.isEmpty, deaf.contains(UInt64(source) << 32 | UInt64(destination)) { return false }
        guard !sides.isEmpty, source < sides.count, destination < sides.count else { return true }
        return sides[source] == sides[destination] || (isOneWay && sides[source] == 1)
    }

    /// Returns the delay of each copy of a datagram that arrives: none if it is lost, two if it is duplicated.
    func datagram(from source: Int, to destination: Int, using random: inout SeededRandom) -> [Int64] {
        guard isOpen(from: source, to: destination), !random.happens(loss) else { return [] }
        var delays = [time(using: &random)]
        if duplication > 0, random.happens(duplication) { delays.append(time(using: &random)) }
        if straggling > 0, random.happens(straggling) { delays[0] += Int64(random.below(Int(Self.longestDelay))) }
        return delays
    }

    /// Returns the delay of a packet on a stream; nil if the network blocks packets or their acknowledgements.
    func stream(from source: Int, to destination: Int, using random: inout SeededRandom) -> Int64? {
        guard isOpen(from: source, to: destination), isOpen(from: destination, to: source) else { return nil }
        var delay = 2 * time(using: &random)
        // TCP sends a lost segment again after 200 ms, and doubles this time with each further loss.
        var pause: Int64 = 200_000_000
        while loss > 0, pause < 6_400_000_000, random.happens(loss) {
            delay += pause
            pause *= 2
        }
        return delay
    }

    private func time(using random: inout SeededRandom) -> Int64 {
        delay.lowerBound + Int64(random.below(Int(delay.upperBound - delay.lowerBound) + 1))
    }
}

extension SeededRandom {
    /// Returns true with the given probability.
    mutating func happens(_ probability: Double) -> Bool {
        probability > 0 && part < probability
    }
}
