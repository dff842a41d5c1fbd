import BINWire
import Synchronization

/// The acknowledged streams that a listener remembers, so that it recognises repeated packets (AK-12).
final class StreamTable: Sendable {
    private struct State {
        var streams: [[UInt8]: (stream: ReceivedStream, lastUse: UInt64)] = [:]
        var uses: UInt64 = 0
    }

    /// The number of streams without a connection that are remembered at least.
    private let capacity: Int
    private let state = Mutex(State())

    init(capacity: Int = 16384) { self.capacity = capacity }

    /// Returns the stream with an id, which is new if the id is unknown.
    func stream(_ id: [UInt8], from host: IPAddress) -> ReceivedStream {
        let stream = state.withLock { $0.streams[id]?.stream } ?? ReceivedStream(isAcknowledged: true, host: host)
        return noteUse(id, of: stream)
    }

    /// Call this when a connection of a stream begins or ends. Returns the stream that the table has for the id.
    @discardableResult
    func noteUse(_ id: [UInt8], of stream: ReceivedStream) -> ReceivedStream {
        state.withLock { state in
            state.uses += 1
            let stream = state.streams[id]?.stream ?? stream
            state.streams[id] = (stream, state.uses)
            if state.uses.isMultiple(of: UInt64(capacity)) { forgetOldest(&state) }
            return stream
        }
    }

    private func forgetOldest(_ state: inout State) {
        let unused = state.streams.filter { !$0.value.stream.isAttached }.sorted { $0.value.lastUse < $1.value.lastUse }
        for (id, _) in unused.dropLast(capacity) { state.streams[id] = nil }
    }
}
