import NIOCore

/// How far a consumer has come in a stream whose packets are numbered from 1 (Spec/extensions/ack.md).
struct StreamPosition: Sendable {
    /// The number of the last packet that was queued for the consumer.
    private(set) var queued: UInt64 = 0
    /// The number of times that queued packets were withdrawn.
    private(set) var generation = 0
    /// The queued packets that the consumer has not finished, in order. Several consumers can finish batches in any order.
    private var unfinished = CircularBuffer<Range<UInt64>>()

    /// Every packet up to this number is finished.
    var delivered: UInt64 { unfinished.first.map { $0.lowerBound - 1 } ?? queued }

    /// Skips the packets that an earlier consumer has acknowledged.
    mutating func skip(through number: UInt64) {
        while let first = unfinished.first, first.lowerBound <= number {
            finish(through: min(number, first.upperBound - 1))
        }
        queued = max(queued, number)
    }

    /// Returns those of the received packets that the consumer must get: no packet twice, and none after a gap.
    mutating func admit(_ numbers: Range<UInt64>) -> Range<UInt64>? {
        guard numbers.contains(queued + 1) else { return nil }
        let new = (queued + 1)..<numbers.upperBound
        queued = new.upperBound - 1
        unfinished.append(new)
        return new
    }

    /// Finishes a packet, and the packets before it that were admitted together with it.
    mutating func finish(through number: UInt64) {
        guard let index = unfinished.firstIndex(where: { $0.upperBound > number }),
            unfinished[index].lowerBound <= number
        else { return }
        let rest = (number + 1)..<unfinished[index].upperBound
        if rest.isEmpty { unfinished.remove(at: index) } else { unfinished[index] = rest }
    }

    /// Withdraws the unfinished packets from `number` on, so that the sender can repeat them.
    mutating func withdraw(from number: UInt64) {
        guard number > delivered, number <= queued else { return }
        while let last = unfinished.last, last.lowerBound >= number { unfinished.removeLast() }
        queued = number - 1
        generation = generation + 1
    }
}
