import BINWire

/// Memory for records of different sizes. Copies of an arena share all unchanged chunks, so snapshots are cheap.
struct RecordArena: Sendable {
    /// The size of a chunk in bytes. Records never cross the end of their chunk.
    ///
    /// The 64 bytes are for the headers of the array and of the allocator, which would otherwise need another page.
    static let chunkSize = 1 << 18 - 64
    /// The number of bytes in a unit. Record sizes and places are counted in units.
    static let unit = 8
    /// The maximum size of a record, in bytes: twice the maximum packet size.
    static let recordLimit = 1 << 17

    /// The lower bits of a place count the units in its chunk, and the upper ones the chunks.
    private static let unitBits: UInt32 = 15

    private var chunks: [[UInt8]] = []
    /// The start of the unused part of the last chunk.
    private var bump = RecordArena.chunkSize
    /// The first free record of each size class; 0 for none. Each free record begins with the place of the next one.
    private var free = [UInt32](repeating: 0, count: RecordArena.classCount)
    let byteLimit: Int
    private(set) var usedBytes = 0

    init(byteLimit: Int) { self.byteLimit = byteLimit }

    var reservedBytes: Int { chunks.count * RecordArena.chunkSize }

    // MARK: Size classes

    /// The number of size classes: one for each size up to 64 units, then eight per power of two.
    private static let classCount = 64 + 8 * 8 + 1

    /// Returns the smallest size class that fits `units`, and the size of its records.
    private static func sizeClass(_ units: Int) -> (index: Int, units: Int) {
        guard units > 64 else { return (units, units) }
        let power = Int.bitWidth - 1 - (units - 1).leadingZeroBitCount
        let step = 1 << (power - 3)
        let eighth = (units - (1 << power) + step - 1) / step
        return (64 + (power - 6) * 8 + eighth, (1 << power) + eighth * step)
    }

    /// Returns the number of units to allocate for a record of `size` bytes.
    static func units(_ size: Int) -> Int { sizeClass((size + unit - 1) / unit).units }

    // MARK: Allocation

    /// Allocates a record and returns its place, or nil if memory is used up. `units` must come from ``units(_:)``.
    mutating func allocate(units: Int) -> UInt32? {
        let index = RecordArena.sizeClass(units).index
        let size = units * RecordArena.unit
        if free[index] != 0 { return take(index, units) }
        if bump + size > RecordArena.chunkSize, let place = split(from: index + 1, units) { return place }
        if bump + size > RecordArena.chunkSize {
            guard reservedBytes + RecordArena.chunkSize <= byteLimit, chunks.count < 1 << (32 - RecordArena.unitBits)
            else { return nil }
            releaseTail()
            chunks.append([UInt8](repeating: 0, count: RecordArena.chunkSize))
            // Place 0 means "no record", so the first unit of the first chunk stays unused.
            bump = chunks.count == 1 ? RecordArena.unit : 0
        }
        let place = unusedPlace
        bump += size
        usedBytes += size
        return place
    }

    private var unusedPlace: UInt32 { UInt32(chunks.count - 1) << Self.unitBits + UInt32(bump / Self.unit) }

    private mutating func take(_ index: Int, _ units: Int) -> UInt32 {
        let place = free[index]
        free[index] = load32(place, 0)
        usedBytes += units * RecordArena.unit
        return place
    }

    /// Allocates a part of a larger free record, and frees the rest.
    private mutating func split(from first: Int, _ units: Int) -> UInt32? {
        guard first < free.count, let index = free[first...].firstIndex(where: { $0 != 0 }) else { return nil }
        let whole = RecordArena.unitsOfClass(index)
        let place = take(index, whole)
        usedBytes -= whole * RecordArena.unit
        addFree(place + UInt32(units), whole - units)
        usedBytes += units * RecordArena.unit
        return place
    }

    private static func unitsOfClass(_ index: Int) -> Int {
        guard index > 64 else { return index }
        let power = 6 + (index - 65) / 8
        return (1 << power) + ((index - 65) % 8 + 1) * (1 << (power - 3))
    }

    /// Adds `units` of unused memory at `place` to the free records.
    private mutating func addFree(_ place: UInt32, _ units: Int) {
        var place = place
        var units = units
        while units > 0 {
            var index = units <= 64 ? units : RecordArena.sizeClass(units).index
            while RecordArena.unitsOfClass(index) > units { index -= 1 }
            let part = RecordArena.unitsOfClass(index)
            store32(place, 0, free[index])
            free[index] = place
            place += UInt32(part)
            units -= part
        }
    }

    /// Adds the unused end of the last chunk to the free records.
    private mutating func releaseTail() {
        guard !chunks.isEmpty, bump < RecordArena.chunkSize else { return }
        addFree(unusedPlace, (RecordArena.chunkSize - bump) / RecordArena.unit)
        bump = RecordArena.chunkSize
    }

    mutating func release(_ place: UInt32, units: Int) {
        let index = RecordArena.sizeClass(units).index
        store32(place, 0, free[index])
        free[index] = place
        usedBytes -= units * RecordArena.unit
    }

    // MARK: Access

    @inline(__always)
    private static func chunk(of place: UInt32) -> Int { Int(place >> unitBits) }

    /// Returns the position of a record in its chunk, in bytes.
    @inline(__always)
    private static func offset(of place: UInt32) -> Int { Int(place & (1 << unitBits - 1)) * unit }

    func contains(_ place: UInt32) -> Bool { place != 0 && Self.chunk(of: place) < chunks.count }

    /// Returns the record at `place`, followed by the rest of its chunk.
    @inline(__always)
    @_lifetime(borrow self)
    func bytes(at place: UInt32) -> RawSpan {
        // Safe, because the chunk lives as long as the borrowed arena. The compiler cannot see this through two arrays.
        let offset = Self.offset(of: place)
        let record = unsafe chunks[Self.chunk(of: place)].withUnsafeBytes {
            unsafe UnsafeRawBufferPointer(rebasing: $0[offset...])
        }
        let span = unsafe RawSpan(_unsafeBytes: record)
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    @inline(__always)
    func load16(_ place: UInt32, _ offset: Int) -> UInt16 { bytes(at: place).uint16(uncheckedAt: offset) }

    @inline(__always)
    func load32(_ place: UInt32, _ offset: Int) -> UInt32 { bytes(at: place).uint32(uncheckedAt: offset) }

    @inline(__always)
    func load64(_ place: UInt32, _ offset: Int) -> UInt64 { bytes(at: place).uint64(uncheckedAt: offset) }

    @inline(__always)
    mutating func store16(_ place: UInt32, _ offset: Int, _ value: UInt16) { store(place, offset, value.littleEndian) }

    @inline(__always)
    mutating func store32(_ place: UInt32, _ offset: Int, _ value: UInt32) { store(place, offset, value.littleEndian) }

    @inline(__always)
    mutating func store64(_ place: UInt32, _ offset: Int, _ value: UInt64) { store(place, offset, value.littleEndian) }

    @inline(__always)
    private mutating func store<Value: BitwiseCopyable>(_ place: UInt32, _ offset: Int, _ value: Value) {
        let start = Self.offset(of: place) + offset
        unsafe chunks[Self.chunk(of: place)].withUnsafeMutableBytes {
            unsafe $0.storeBytes(of: value, toByteOffset: start, as: Value.self)
        }
    }

    /// Lets `body` change the first `size` bytes of a record.
    @inline(__always)
    mutating func write(_ place: UInt32, size: Int, _ body: (UnsafeMutableRawBufferPointer) -> Void) {
        let start = Self.offset(of: place)
        unsafe chunks[Self.chunk(of: place)].withUnsafeMutableBytes {
            unsafe body(unsafe UnsafeMutableRawBufferPointer(rebasing: $0[start..<(start + size)]))
        }
    }

    func array(at place: UInt32, count: Int) -> [UInt8] {
        var array: [UInt8] = []
        append(place, count: count, to: &array)
        return array
    }

    func append(_ place: UInt32, count: Int, to array: inout [UInt8]) {
        let start = Self.offset(of: place)
        array.append(contentsOf: chunks[Self.chunk(of: place)][start..<(start + count)])
    }

    /// Copies `bytes` into a record at `offset`. The record must be large enough.
    mutating func copy(_ bytes: RawSpan, to place: UInt32, _ offset: Int) {
        unsafe bytes.withUnsafeBytes { source in
            let size = offset + source.count
            unsafe write(place, size: size) { record in
                guard unsafe !source.isEmpty else { return }
                unsafe UnsafeMutableRawBufferPointer(rebasing: record[offset...]).copyMemory(from: source)
            }
        }
    }
}
