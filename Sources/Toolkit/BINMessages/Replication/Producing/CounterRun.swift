import BINWire

/// Distributes the counters of one broadcast over several packets (DL-31, RL-9).
struct CounterRun<M: Message> {
    /// The message without records. Every packet begins with its fields.
    private var empty: M
    private let layout: M.Layout
    private let routing: Routing
    private let chunkSize: Int
    /// Whether to send a packet even if there are no records. True for 2.2, where an empty packet is a keepalive.
    private let sendsEmpty: Bool
    private var trailerSize = 0
    private var isOpen = false
    /// The offset of the first record in each packet.
    private var firstRecord = 0
    private var packets = 0

    init(_ empty: M, in layout: M.Layout, routing: Routing, chunkSize: Int, sendsEmpty: Bool) {
        self.empty = empty
        self.layout = layout
        self.routing = routing
        self.chunkSize = chunkSize
        self.sendsEmpty = sendsEmpty
    }

    /// Adds counts, and passes each full packet to `body`.
    /// - Parameter isSent: returns whether the broadcast contains a count for which ``SentCount/isAlwaysSent`` is false.
    @inline(always)
    mutating func add<Count: SentCount>(
        _ counts: [Count], removesSuffix: Bool, with writer: inout PacketWriter, _ body: (RawSpan) -> Void,
        isSent: (Count) -> Bool = { _ in true }
    ) throws(ProductionFailure) where Count._Record.Layout == M.Layout {
        var next = 0
        while next < counts.count {
            guard counts[next].isAlwaysSent || isSent(counts[next]) else {
                next += 1
                continue
            }
            do throws(WireError) { if !isOpen { try open(with: &writer) } } catch {
                throw ProductionFailure(error, maximum: writer.maximumLength)
            }
            let appended = appendUsual(counts, from: next, with: &writer)
            if appended == 0 { try append(counts[next], removesSuffix: removesSuffix, with: &writer, body) }
            next += max(1, appended)
            if writer.offset > chunkSize { try end(with: &writer, body) }
        }
    }

    /// Passes the open packet to `body`. Call this also at the end of the broadcast.
    mutating func end(with writer: inout PacketWriter, _ body: (RawSpan) -> Void) throws(ProductionFailure) {
        do throws(WireError) {
            if !isOpen, packets == 0, sendsEmpty { try open(with: &writer) }
            if isOpen { try close(with: &writer, body) }
        } catch {
            throw ProductionFailure(error, maximum: writer.maximumLength)
        }
    }

    /// Appends counts until one needs checks or a decision, or the packet is full. Returns their number.
    ///
    /// The loop calls nothing that could free the counts, so the compiler counts no references to their strings.
    @inline(never)
    private func appendUsual<Count: SentCount>(
        _ counts: [Count], from first: Int, with outer: inout PacketWriter
    ) -> Int where Count._Record.Layout == M.Layout {
        let (layout, trailerSize, chunkSize) = (layout, trailerSize, chunkSize)
        var writer = outer.cursor
        var next = first
        repeat {
            var record = counts[next].record
            var encoder = CountEncoder(writer: writer)
            guard counts[next].hasValidNumbers, (try? record.fields(&encoder, in: layout)) != nil,
                encoder.writer.room >= trailerSize, Count.fill(record, from: counts, at: next, with: encoder.writer)
            else { break }
            writer = encoder.writer
            next &+= 1
        } while next < counts.count && writer.offset <= chunkSize && counts[next].isAlwaysSent
        outer.cursor = writer
        return next - first
    }

    /// Appends any count. If it does not fit, passes the packet so far to `body`.
    @inline(never)
    private mutating func append<Count: SentCount>(
        _ count: Count, removesSuffix: Bool, with writer: inout PacketWriter, _ body: (RawSpan) -> Void
    ) throws(ProductionFailure) where Count._Record.Layout == M.Layout {
        var texts: [UInt8] = []
        var record = try count.checked(removingSuffix: removesSuffix)._record(appendingTo: &texts)
        do throws(WireError) {
            while true {
                if !isOpen { try open(with: &writer) }
                let start = writer.offset
                let fits = (try? record.encodeBody(from: unsafe texts.span.bytes, in: layout, into: &writer)) != nil
                if fits, writer.room >= trailerSize { return }
                guard start > firstRecord else { throw WireError(.packetFull, at: start) }
                writer.rewind(to: start)
                try close(with: &writer, body)
            }
        } catch {
            throw ProductionFailure(error, maximum: writer.maximumLength)
        }
    }

    private mutating func open(with writer: inout PacketWriter) throws(WireError) {
        trailerSize = try ReplicationProducer.begin(M.self, in: layout, with: &writer) == .trailer ? routing.size : 0
        try empty.encode(from: TextArena(), in: layout, into: &writer)
        isOpen = true
        firstRecord = writer.offset
    }

    private mutating func close(with writer: inout PacketWriter, _ body: (RawSpan) -> Void) throws(WireError) {
        try writer.finish(routing: trailerSize > 0 ? routing : nil)
        isOpen = false
        packets += 1
        body(writer.bytes)
    }
}
