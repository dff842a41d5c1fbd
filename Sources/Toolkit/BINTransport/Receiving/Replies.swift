import Synchronization

extension PacketSender {
    /// The packets that the receiver sends back. The sequence ends when the sender does.
    ///
    /// About 1 MB of replies wait for a reader. If more arrive while no loop reads them, the sequence throws after those.
    public final class Replies: AsyncSequence, Sendable {
        private let inbox: PacketInbox
        /// The rest of the last batch. The next loop gets it, if this one ends early.
        private let unread = Mutex<ArraySlice<[UInt8]>>([])

        init(_ inbox: PacketInbox) { self.inbox = inbox }

        private nonisolated(nonsending) func next() async throws(SendError) -> [UInt8]? {
            while true {
                if let packet = unread.withLock({ $0.popFirst() }) { return packet }
                guard let batch = await inbox.next() else { break }
                unread.withLock { $0 = ArraySlice($0 + (0..<batch.count).map(batch.bytes)) }
            }
            guard inbox.hasOverflowed else { return nil }
            throw .failed(TransportError(.packetsLost, "replies were dropped, because nothing read them"))
        }

        public struct AsyncIterator: AsyncIteratorProtocol {
            fileprivate let replies: Replies
            fileprivate let reader: Reader

            public nonisolated(nonsending) mutating func next() async throws(SendError) -> [UInt8]? {
                try await replies.next()
            }

            public mutating func next(isolation actor: isolated (any Actor)?) async throws(SendError) -> [UInt8]? {
                try await replies.next()
            }
        }

        public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(replies: self, reader: Reader(inbox)) }
    }
}

/// Counts as a reader of an inbox for as long as it exists.
private final class Reader {
    private let inbox: PacketInbox

    init(_ inbox: PacketInbox) {
        self.inbox = inbox
        inbox.addReaders(1)
    }

    deinit { inbox.addReaders(-1) }
}
