package import BINMessages
import BINWire

/// The message that the rows of a table are. It names the table.
package struct RowKind: Hashable, Sendable, CustomStringConvertible {
    package var capability: String
    package var type: Int32

    package init(capability: String, type: Int32) {
        self.capability = capability
        self.type = type
    }

    package init<Row: CustomMessage>(_: Row.Type) { self.init(capability: Row.capability, type: Row.wireType) }

    package var description: String {
        "'\(String(capability.prefix(80)).printable)'" + (type == 1 ? "" : " of type \(type)")
    }
}

/// One state of a table (TB-2).
package struct TablePosition: Hashable, Sendable {
    /// The run of the producer; 0 for none.
    package var epoch: UInt64
    package var revision: Int

    package init(epoch: UInt64 = 0, revision: Int = 0) {
        self.epoch = epoch
        self.revision = revision
    }
}

/// The reason why one side of a table ends its connection.
package struct TableFault: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// A packet of the capability `ext-table` (Spec/extensions/table.md).
package enum TablePacket: Sendable {
    /// Without a kind, the follower takes any table.
    case follow(RowKind?, TablePosition, probe: UInt64)
    case probe(revision: Int, probe: UInt64)
    case snapshot(RowKind, TablePosition, rowCount: Int)
    /// The texts of the entries lie in the packet.
    case update(previous: Int, revision: Int, continues: Bool, entries: [TableEntry])
    case current(revision: Int, rowCount: Int, probe: UInt64)
    case refusal(String)

    /// Reads one packet. Returns nil for another capability, or a type that a later version may have added (TB-4).
    package init?(_ bytes: RawSpan) throws(TableFault) {
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
            TableLayout.capability.withBytes({ bytes.extracting(header.capability.range).isEqual($0) })
        else { return nil }
        guard header.version == TableLayout.version else {
            throw TableFault("the peer speaks version \(header.version) of the protocol for tables")
        }
        do throws(WireError) {
            guard let packet = try Self.read(bytes, header) else { return nil }
            self = packet
        } catch {
            throw TableFault("a packet of the type \(header.type) is damaged: \(error)")
        }
    }

    private static func read(_ bytes: RawSpan, _ header: PacketHeader) throws(WireError) -> TablePacket? {
        let body = header.bodyOffset..<(header.length - (try Routing(trailerOf: bytes, header: header).size))
        func decode<Kind: Message>(_: Kind.Type) throws(WireError) -> Kind? where Kind.Layout == TableLayout {
            guard Kind.identity(in: .a)?.type == header.type else { return nil }
            return try Kind(decoding: bytes, range: body, in: .a)
        }
        func number(_ value: some BinaryInteger) throws(WireError) -> Int {
            guard let number = Int(exactly: value), number >= 0 else {
                throw WireError(.valueOutOfRange, at: body.lowerBound)
            }
            return number
        }
        func text(_ text: Text) throws(WireError) -> String { String(wire: try text.bytes(in: bytes)) }
        if let update = try decode(TableUpdate.self) {
            return .update(
                previous: try number(update.previous), revision: try number(update.revision),
                continues: update.continues != 0, entries: update.entries)
        } else if let current = try decode(TableCurrent.self) {
            return .current(
                revision: try number(current.revision), rowCount: try number(current.rowCount), probe: current.probe)
        } else if let probe = try decode(TableProbe.self) {
            return .probe(revision: try number(probe.revision), probe: probe.probe)
        } else if let follow = try decode(TableFollow.self) {
            let kind = RowKind(capability: try text(follow.rowCapability), type: follow.rowType)
            let position = TablePosition(epoch: follow.epoch, revision: try number(follow.revision))
            return .follow(kind.capability.isEmpty ? nil : kind, position, probe: follow.probe)
        } else if let snapshot = try decode(TableSnapshot.self) {
            return .snapshot(
                RowKind(capability: try text(snapshot.rowCapability), type: snapshot.rowType),
                TablePosition(epoch: snapshot.epoch, revision: try number(snapshot.revision)),
                rowCount: try number(snapshot.rowCount))
        } else if let refusal = try decode(TableRefusal.self) {
            return .refusal(try text(refusal.reason))
        }
        return nil
    }

    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        append(to: &bytes)
        return bytes
    }

    /// - Parameter entries: the encoded entries of an update, which take the place of its own.
    func append(to output: inout [UInt8], entries: RawSpan = RawSpan()) {
        switch self {
        case .follow(let kind, let position, let probe):
            write(TableFollow(), text: kind?.capability ?? "", to: &output) { follow, text in
                follow.rowCapability = text
                follow.rowType = kind?.type ?? 0
                follow.epoch = position.epoch
                follow.revision = UInt64(position.revision)
                follow.probe = probe
            }
        case .probe(let revision, let number):
            write(TableProbe(), to: &output) { probe, _ in
                probe.revision = UInt64(revision)
                probe.probe = number
            }
        case .snapshot(let kind, let position, let rowCount):
            write(TableSnapshot(), text: kind.capability, to: &output) { snapshot, text in
                snapshot.rowCapability = text
                snapshot.rowType = kind.type
                snapshot.epoch = position.epoch
                snapshot.revision = UInt64(position.revision)
                snapshot.rowCount = Int32(clamping: rowCount)
            }
        case .update(let previous, let revision, let continues, _):
            write(TableUpdate(), tail: entries, to: &output) { update, _ in
                update.previous = UInt64(previous)
                update.revision = UInt64(revision)
                update.continues = continues ? 1 : 0
            }
        case .current(let revision, let rowCount, let probe):
            write(TableCurrent(), to: &output) { current, _ in
                current.revision = UInt64(revision)
                current.rowCount = Int32(clamping: rowCount)
                current.probe = probe
            }
        case .refusal(let reason): write(TableRefusal(), text: reason, to: &output) { $0.reason = $1 }
        }
    }

    /// - Parameter fill: sets the fields. It gets the place of `text`.
    private func write<Kind: Message>(
        _ empty: Kind, text: String = "", tail: RawSpan = RawSpan(), to output: inout [UInt8],
        fill: (inout Kind, Text) -> Void
    ) where Kind.Layout == TableLayout {
        let source = Array(text.utf8.prefix(1000))
        var message = empty
        fill(&message, Text(0..<source.count))
        var writer = PacketWriter(maximumLength: 100 + source.count + tail.byteCount)
        do throws(WireError) {
            try writer.begin(
                capability: TableLayout.capability, type: Kind.identity(in: .a)?.type ?? 0, version: TableLayout.version
            )
            try message.encode(from: unsafe source.span.bytes, in: .a, into: &writer)
            try writer.writeRaw(tail)
            try writer.finish(routing: Routing(cluster: 0, source: 0, destination: 0))
        } catch {
            preconditionFailure("the entries of an update must fit into a packet: \(error)")
        }
        output.append(writer.bytes)
    }
}
