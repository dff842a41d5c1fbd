import BINMessages
import BINTables
import BINWire

extension FuzzProperty {
    /// Under any writes, delays, cuts and restarts, a copy equals its table at its revision, and is current only if that is recent.
    /// No reader sees a part of a batch.
    static let table = FuzzProperty(
        "table", largestInput: 400,
        inputs: PlainInputs(examples: [
            Array(0...255), [0xE2, 3, 0xE6, 12, 0xF2, 3, 6, 13, 0xEA, 3, 0xE6, 15, 3, 0xE6, 12],
        ])
    ) { input throws(Violation) in
        var model = try TableModel()
        for step in input.array { try model.step(step) }
        try model.finish()
    }

    /// No packets trap a producer or a follower, and a copy keeps within its limit. The producer's answers are valid.
    static let tablePackets = FuzzProperty(
        "table-packets", largestInput: 1500, inputs: PlainInputs(examples: tableStreams)
    ) {
        input throws(Violation) in
        let packets = splitPackets(input.array)
        var copy = CopyState(RowFormat<TableModel.Row>(), wanted: nil, maximumRows: 5)
        var follower = copy.follower()
        let reader = copy.addReader()
        for packet in packets {
            do throws(TableFault) {
                if let step = try follower.receive(packet) { try copy.take(step, at: .seconds(1)) }
            } catch {
                try require(error.description == error.description.printable, "a reason has control characters")
                break
            }
            try require(copy.rows.count <= 5, "a copy exceeds its limit")
            _ = copy.changes(for: reader)?()
        }
        var (source, feed) = (filledSource, TableSource.Feed?.none)
        for packet in packets {
            guard (try? source.receive(packet.span.bytes, for: &feed)) != nil, var open = feed else { break }
            let answers = source.next(for: &open)
            try require(splitPackets(answers).joined().count == answers.count, "the producer sends a broken packet")
            feed = open
        }
    }

    private static var filledSource: TableSource {
        var source = TableModel.source(epoch: 7)
        guard var writer = try? TableWriter<TableModel.Row>() else { return source }
        try? writer.prepare(setting: (0..<4).map { TableModel.Row(id: "k\($0)", value: $0) }, removing: [])
        _ = source.commit(writer.batch)
        return source
    }

    private static var tableStreams: [[UInt8]] {
        let kind = RowKind(TableModel.Row.self)
        let follow = TablePacket.follow(kind, TablePosition(), probe: 1).bytes
        let resume = TablePacket.follow(nil, TablePosition(epoch: 7, revision: 1), probe: 1).bytes
        var (source, feed) = (filledSource, TableSource.Feed?.none)
        try? source.receive(follow.span.bytes, for: &feed)
        let answers = feed.map { feed in
            var feed = feed
            return source.next(for: &feed) + source.next(for: &feed)
        }
        let probe = TablePacket.probe(revision: 1, probe: 2).bytes
        return [follow + probe, resume + probe, answers ?? [], TablePacket.refusal("no").bytes]
    }
}
