package import BINCapture
package import BINFormats
package import NIOCore
import NIOPosix
import Scheduling
import Synchronization

/// The latest events of a cluster, for any number of clients.
///
/// A client is only a position in the log. All clients send the same bytes. One that reads too slowly misses events, but
/// costs no memory.
package final class EventLog: Sendable {
    package struct Batch: Sendable {
        /// The events in the format of server-sent events.
        package var text = ByteBuffer()
        /// The id of the last event.
        package var last: Int64
        /// Whether events before these were forgotten.
        package var isGap = false
    }

    /// Events that clients get together.
    fileprivate struct Block {
        /// The id of the first event.
        var first: Int64
        var text = ByteBuffer()
        /// The position of each event in `text`.
        var starts: [Int] = []

        /// The id of the event after these.
        var end: Int64 { first + Int64(starts.count) }
    }

    fileprivate struct State {
        /// The events that clients can get, oldest first.
        var blocks: CircularBuffer<Block> = []
        /// The length of the events in `blocks`.
        var bytes = 0
        let byteLimit: Int
        /// The events since clients were woken.
        var next: Block
        /// The waiting clients, with the id of the last event that each one has.
        var waiting: [Int: (client: CheckedContinuation<Batch, Never>, last: Int64)] = [:]
        var nextClient = 0
        var lastRead: TimePoint?
        var lastWake = TimePoint.now
        /// Whether clients will be woken for `next`.
        var isWakeDue = false
    }

    private let state: Mutex<State>

    /// The length at which a block ends.
    fileprivate static let blockBytes = 16 << 10
    fileprivate static let blockLimit = 8192
    /// The shortest time between two batches, because a thousand clients cannot be woken for each event.
    private static let pause = Duration.milliseconds(50)

    /// - Parameters:
    ///   - time: the start of the program. It makes all ids higher than those of earlier runs.
    ///   - memory: the maximum length of all events that are kept.
    package init(at time: CaptureTime = .now, memory: Int = 16 << 20) {
        state = Mutex(State(byteLimit: memory, next: Block(first: time.nanosecondsSinceEpoch / 1000)))
    }

    /// Whether a client reads events, or did so in the last minutes. It may then continue where it ended.
    package var isWanted: Bool { state.withLock { $0.lastRead.map { .now - $0 < .seconds(300) } ?? false } }

    /// The id of the latest event that clients can get.
    package var last: Int64 { state.withLock { $0.next.first - 1 } }

    package func append(_ name: String, _ values: [(name: String, value: JSONValue)], at time: CaptureTime) {
        let text = JSONValue.object([("time", .seconds(time)), ("event", .string(name))] + values).text
        let delay = state.withLock { state -> Duration? in
            state.append(text)
            defer { state.isWakeDue = true }
            return state.isWakeDue ? nil : state.lastWake + EventLog.pause - .now
        }
        guard let delay else { return }
        MultiThreadedEventLoopGroup.singleton.any().scheduleTask(in: TimeAmount(delay)) { self.wakeClients() }
    }

    /// Gives all waiting clients the events since the last call. Without events, they get an empty batch.
    package func wakeClients() {
        let answers = state.withLock { state in
            state.closeBlock()
            state.lastWake = .now
            state.isWakeDue = false
            defer { state.waiting.removeAll(keepingCapacity: true) }
            return state.waiting.values.map { ($0.client, state.batch(after: $0.last) ?? Batch(last: $0.last)) }
        }
        for (client, batch) in answers { client.resume(returning: batch) }
    }

    /// Returns events that followed the one with this id. If none did, waits until ``wakeClients()`` is called.
    package func events(after id: Int64) async -> Batch {
        let number = state.withLock { state in
            state.nextClient += 1
            return state.nextClient
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { client in
                let answer = state.withLock { state -> Batch? in
                    state.lastRead = .now
                    if let batch = state.batch(after: id) { return batch }
                    if Task.isCancelled { return Batch(last: id) }
                    state.waiting[number] = (client, id)
                    return nil
                }
                if let answer { client.resume(returning: answer) }
            }
        } onCancel: {
            state.withLock { $0.waiting.removeValue(forKey: number) }?.client.resume(returning: Batch(last: id))
        }
    }
}

extension EventLog.State {
    /// Appends an event to the next block.
    fileprivate mutating func append(_ json: String) {
        next.starts.append(next.text.writerIndex)
        next.text.writeString("id: \(next.end - 1)\ndata: \(json)\n\n")
        if next.text.readableBytes >= EventLog.blockBytes { closeBlock() }
    }

    /// Lets clients get the next block.
    fileprivate mutating func closeBlock() {
        guard !next.starts.isEmpty else { return }
        bytes += next.text.readableBytes
        blocks.append(next)
        next = EventLog.Block(first: next.end)
        while blocks.count > EventLog.blockLimit || bytes > byteLimit {
            bytes -= blocks.removeFirst().text.readableBytes
        }
    }

    /// Returns the first events that followed the one with this id; nil if none did.
    fileprivate func batch(after id: Int64) -> EventLog.Batch? {
        guard let oldest = blocks.first, id < next.first - 1 else { return nil }
        let first = max(id + 1, oldest.first)
        // Most clients want the last block.
        guard let block = blocks.last(where: { $0.first <= first }) else { return nil }
        var text = block.text
        text.moveReaderIndex(to: block.starts[Int(first - block.first)])
        return EventLog.Batch(text: text, last: block.end - 1, isGap: id + 1 < first)
    }
}
