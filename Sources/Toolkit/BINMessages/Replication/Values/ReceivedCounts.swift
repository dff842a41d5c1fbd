public import BINWire

/// The profile counters or the pipes of one packet, as a collection of ``ProfileCount`` or ``PipeCount``.
///
/// It keeps the packet, and makes a string only when that is read. `Array(counts)` makes all of them once.
public struct ReceivedCounts<Element: _ReceivedCount>: RandomAccessCollection, Sendable {
    @usableFromInline let records: [Element._Record]
    /// The bytes in which the texts of the records lie.
    @usableFromInline let texts: [UInt8]

    @inline(always)
    init(_ records: consuming [Element._Record], in texts: consuming [UInt8]) {
        self.records = records
        self.texts = texts
    }

    public init(_ elements: [Element]) {
        var texts: [UInt8] = []
        records = elements.map { $0._record(appendingTo: &texts) }
        self.texts = texts
    }

    @inlinable public var startIndex: Int { 0 }
    @inlinable public var endIndex: Int { records.count }

    @inlinable
    public subscript(index: Int) -> Element {
        @inline(always) get { Element(_record: records[index], in: texts) }
    }
}

extension ReceivedCounts: Hashable, ExpressibleByArrayLiteral, CustomStringConvertible {
    public init(arrayLiteral elements: Element...) { self.init(elements) }

    public static func == (left: Self, right: Self) -> Bool { left.elementsEqual(right) }

    public func hash(into hasher: inout Hasher) { hasher.combine(Array(self)) }

    public var description: String { Array(self).description }
}

/// An element of ``ReceivedCounts``, with its conversion from and to the fields in a packet.
public protocol _ReceivedCount: Hashable, Sendable {
    associatedtype _Record: Sendable

    init(_record: _Record, in texts: [UInt8])

    func _record(appendingTo texts: inout [UInt8]) -> _Record
}

extension ProfileCount: _ReceivedCount {
    @inlinable @inline(always)
    public init(_record record: ProfileCounter, in texts: [UInt8]) {
        let value = record.hasValue == 0 ? nil : texts.string(record.value)
        self.init(profile: texts.string(record.profile), value: value, count: record.counter)
    }

    public func _record(appendingTo texts: inout [UInt8]) -> ProfileCounter {
        var record = self.record
        record.profile = texts.add(profile)
        record.value = texts.add(value ?? "")
        return record
    }
}

extension PipeCount: _ReceivedCount {
    @inlinable @inline(always)
    public init(_record record: PipeEntry, in texts: [UInt8]) {
        self.init(
            name: texts.string(record.name), algorithm: record.checkedAlgorithm, limit: record.limit,
            count: record.counter, flags: PipeFlags(rawValue: record.flags))
    }

    public func _record(appendingTo texts: inout [UInt8]) -> PipeEntry {
        var record = self.record
        record.name = texts.add(name)
        return record
    }
}

extension PipeEntry {
    /// The algorithm of a record that a consumer has accepted.
    @usableFromInline
    var checkedAlgorithm: PipeAlgorithm {
        @_effects(readnone) get { PipeAlgorithm(rawValue: algorithm) ?? .none }
    }
}

extension [UInt8] {
    /// Returns a text as a string. It has no effects, so the compiler removes calls whose result is not used.
    @usableFromInline @_effects(readonly) @inline(never)
    func string(_ text: Text) -> String {
        let bytes = unsafe span.bytes.extracting(text.range)
        return bytes.isPlain ? String(ascii: bytes) : String(wire: bytes)
    }

    fileprivate mutating func add(_ string: String) -> Text {
        let start = count
        self += string.wireBytes
        return Text(start..<count)
    }
}
