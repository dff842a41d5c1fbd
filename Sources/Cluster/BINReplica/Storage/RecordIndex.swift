/// An extendible hash table that finds records by the hash of their key.
///
/// The upper bits of a hash select a page, the lower bits the first slot to search. Only full pages are split, so
/// insertions stay fast. Slots contain the whole hash, so a search rarely reads records with other keys.
struct RecordIndex: Sendable {
    private static let slotBits = 9
    private static let slotCount = 1 << slotBits
    /// The number of entries at which a page is split.
    private static let fillLimit = slotCount * 7 / 8
    /// The maximum number of upper bits that select a page.
    private static let depthLimit = 32 - slotBits

    /// The slots of each page: a hash in the upper half, the place of its record in the lower half; 0 if empty.
    private var pages: [[UInt64]]
    private var fills: [UInt16] = [0]
    private var depths: [UInt8] = [0]
    /// The page for each value of the upper ``depth`` bits of a hash.
    private var directory: [UInt32] = [0]
    private var depth = 0
    private(set) var count = 0

    init() { pages = [[UInt64](repeating: 0, count: RecordIndex.slotCount)] }

    var bytes: Int { pages.count * (RecordIndex.slotCount * 8 + 48) + directory.count * 4 }

    @inline(__always)
    private func page(_ hash: UInt32) -> Int { Int(directory[Int((UInt64(hash) << UInt64(depth)) >> 32)]) }

    struct Search {
        fileprivate let hash: UInt32
        fileprivate let page: Int
        fileprivate var slot: Int
    }

    @inline(__always)
    func search(_ hash: UInt32) -> Search {
        Search(hash: hash, page: page(hash), slot: Int(hash) & (RecordIndex.slotCount - 1))
    }

    /// Returns the next record with the same hash. Its key may differ, so the caller must compare it.
    @inline(__always)
    func next(_ search: inout Search) -> UInt32? {
        while true {
            let entry = pages[search.page][search.slot]
            if entry == 0 { return nil }
            search.slot = (search.slot + 1) & (RecordIndex.slotCount - 1)
            if UInt32(truncatingIfNeeded: entry >> 32) == search.hash { return UInt32(truncatingIfNeeded: entry) }
        }
    }

    func forEach(_ body: (UInt32) -> Void) {
        for page in pages {
            for entry in page where entry != 0 { body(UInt32(truncatingIfNeeded: entry)) }
        }
    }

    /// Calls `body` with the slots of each page, in the order of the hashes, until `body` returns false.
    /// - Parameter hash: the first page is the one with this hash.
    func forEachPage(from hash: UInt32, _ body: ([UInt64]) -> Bool) {
        var index = Int((UInt64(hash) << UInt64(depth)) >> 32)
        while index < directory.count {
            let page = Int(directory[index])
            guard body(pages[page]) else { return }
            // Several adjacent entries of the directory can refer to the same page.
            let span = 1 << (depth - Int(depths[page]))
            index = (index / span + 1) * span
        }
    }

    /// Adds a record. Returns false if too many hashes have the same upper bits.
    mutating func insert(_ hash: UInt32, _ place: UInt32) -> Bool {
        var page = page(hash)
        while fills[page] >= RecordIndex.fillLimit {
            guard split(page) else { return false }
            page = self.page(hash)
        }
        RecordIndex.add(UInt64(hash) << 32 | UInt64(place), to: &pages[page])
        fills[page] += 1
        count += 1
        return true
    }

    /// Returns whether ``insert(_:_:)`` would succeed.
    func hasRoom(_ hash: UInt32) -> Bool {
        let page = page(hash)
        return fills[page] < RecordIndex.fillLimit || Int(depths[page]) < RecordIndex.depthLimit
    }

    private static func add(_ entry: UInt64, to slots: inout [UInt64]) {
        var slot = Int(truncatingIfNeeded: entry >> 32) & (slotCount - 1)
        while slots[slot] != 0 { slot = (slot + 1) & (slotCount - 1) }
        slots[slot] = entry
    }

    mutating func replace(_ hash: UInt32, _ place: UInt32, by other: UInt32) {
        let page = page(hash)
        guard let slot = slot(page, hash, place) else { return }
        pages[page][slot] = UInt64(hash) << 32 | UInt64(other)
    }

    mutating func remove(_ hash: UInt32, _ place: UInt32) {
        let page = page(hash)
        guard var hole = slot(page, hash, place) else { return }
        // Moves later entries into the hole, but never before the first slot of their own hash.
        var next = hole
        while true {
            next = (next + 1) & (RecordIndex.slotCount - 1)
            let entry = pages[page][next]
            if entry == 0 { break }
            let home = Int(truncatingIfNeeded: entry >> 32) & (RecordIndex.slotCount - 1)
            let distance = (next - home) & (RecordIndex.slotCount - 1)
            if distance >= (next - hole) & (RecordIndex.slotCount - 1) {
                pages[page][hole] = entry
                hole = next
            }
        }
        pages[page][hole] = 0
        fills[page] -= 1
        count -= 1
    }

    private func slot(_ page: Int, _ hash: UInt32, _ place: UInt32) -> Int? {
        let entry = UInt64(hash) << 32 | UInt64(place)
        var slot = Int(hash) & (RecordIndex.slotCount - 1)
        while pages[page][slot] != entry {
            if pages[page][slot] == 0 { return nil }
            slot = (slot + 1) & (RecordIndex.slotCount - 1)
        }
        return slot
    }

    /// Splits a page by the next bit of the hashes.
    private mutating func split(_ page: Int) -> Bool {
        let old = Int(depths[page])
        guard old < RecordIndex.depthLimit else { return false }
        if old == depth {
            directory = directory.flatMap { [$0, $0] }
            depth += 1
        }
        let entries = pages[page]
        let other = pages.count
        var low = [UInt64](repeating: 0, count: RecordIndex.slotCount)
        var high = low
        var highCount: UInt16 = 0
        for entry in entries where entry != 0 {
            if entry >> UInt64(63 - old) & 1 == 1 {
                RecordIndex.add(entry, to: &high)
                highCount += 1
            } else {
                RecordIndex.add(entry, to: &low)
            }
        }
        pages[page] = low
        pages.append(high)
        fills[page] -= highCount
        fills.append(highCount)
        depths[page] += 1
        depths.append(UInt8(old + 1))
        // The directory entries of a page are adjacent. The second half now refers to the new page.
        let first = directory.firstIndex(of: UInt32(page)) ?? 0
        let span = 1 << (depth - old)
        for index in (first + span / 2)..<(first + span) { directory[index] = UInt32(other) }
        return true
    }
}
