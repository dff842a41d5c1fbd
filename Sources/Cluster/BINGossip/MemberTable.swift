import BINWire

/// Everything that this node knows about a member.
struct MemberRecord: Sendable {
    let node: Int32
    var generation: Int32
    var version: Int32
    /// The version up to which ``entries`` no longer lists deleted keys.
    var floor: Int32
    var standing: Standing
    /// The index of the next record in the same part of the hash ring; -1 for none.
    fileprivate(set) var next: Int32 = -1
    /// When the status last changed, by this node's clock in nanoseconds.
    var since: Int64
    /// The keys and values of the member's shared state, sorted by version.
    var entries: [StateEntry] { didSet { home = urlAddress } }
    /// The IP address in the member's URL; nil if the URL has a host name. It is cached, because the source address of
    /// each packet is compared with it.
    private(set) var home: IPAddress?

    init(
        node: Int32, generation: Int32, version: Int32, floor: Int32, standing: Standing, since: Int64,
        entries: [StateEntry]
    ) {
        self.node = node
        self.generation = generation
        self.version = version
        self.floor = floor
        self.standing = standing
        self.since = since
        self.entries = entries
        home = urlAddress
    }

    var url: BINEndpoint? {
        value(GossipKey.url).flatMap { BINEndpoint(nodeURL: String(decoding: $0, as: UTF8.self)) }
    }

    private var urlAddress: IPAddress? { url?.address }

    var knowledge: Knowledge {
        Knowledge(node: node, generation: generation, version: version, standing: standing)
    }

    /// Whether the member is alive or suspected.
    var isPresent: Bool { standing.raw & 3 < 2 }

    /// Returns the value of a key in the shared state, or nil.
    func value(_ key: [UInt8]) -> [UInt8]? {
        for entry in entries where entry.key == key { return entry.value }
        return nil
    }
}

/// All known members. The hash ring is divided into equal parts, each with a linked list of its records and a checksum.
/// Two nodes can thus quickly find the ranges in which they differ.
struct MemberTable: Sendable {
    private(set) var records: [MemberRecord] = []
    private var heads = [Int32](repeating: -1, count: 16)
    private var sums = [UInt64](repeating: 0, count: 16)
    private var counts = [Int32](repeating: 0, count: 16)
    private var headBits: UInt32 = 4
    private(set) var statusCounts: [Int] = [0, 0, 0, 0]
    /// A number that changes whenever a member comes up, goes down or is removed.
    private(set) var presenceVersion: UInt64 = 0
    private(set) var total: UInt64 = 0
    /// The knowledge that each change since the last ``takeChanges()`` replaced.
    private var changes: [Knowledge] = []

    var count: Int { records.count }
    var presentCount: Int { statusCounts[0] + statusCounts[1] }
    var downCount: Int { statusCounts[2] }

    @inline(__always)
    private func head(_ position: UInt32) -> Int { Int(position >> (32 - headBits)) }

    /// Returns the index of a node's record; nil if the node is unknown.
    func slot(of node: Int32) -> Int? {
        var slot = heads[head(ringPosition(node))]
        while slot >= 0 {
            if records[Int(slot)].node == node { return Int(slot) }
            slot = records[Int(slot)].next
        }
        return nil
    }

    /// Adds a node, which must not be in the table yet.
    mutating func insert(_ record: MemberRecord) {
        if records.count >= heads.count * 4 { grow() }
        let slot = records.count
        records.append(record)
        link(slot)
        statusCounts[Int(record.standing.raw & 3)] += 1
        presenceVersion &+= 1
        changes.append(
            Knowledge(node: record.node, generation: 0, version: 0, standing: Standing(.alive, incarnation: 0)))
    }

    mutating func reserve(_ count: Int) {
        records.reserveCapacity(count)
        while count > heads.count * 4 { grow() }
    }

    private mutating func grow() {
        headBits += 1
        let size = 1 << Int(headBits)
        heads = [Int32](repeating: -1, count: size)
        sums = [UInt64](repeating: 0, count: size)
        counts = [Int32](repeating: 0, count: size)
        total = 0
        for slot in records.indices { link(slot) }
    }

    private mutating func link(_ slot: Int) {
        let place = head(ringPosition(records[slot].node))
        records[slot].next = heads[place]
        heads[place] = Int32(truncatingIfNeeded: slot)
        let share = records[slot].knowledge.share
        sums[place] &+= share
        total &+= share
        counts[place] += 1
    }

    private mutating func unlink(_ slot: Int) {
        let place = head(ringPosition(records[slot].node))
        let share = records[slot].knowledge.share
        sums[place] &-= share
        total &-= share
        counts[place] -= 1
        if heads[place] == Int32(truncatingIfNeeded: slot) {
            heads[place] = records[slot].next
            return
        }
        var current = heads[place]
        while current >= 0 {
            if records[Int(current)].next == Int32(truncatingIfNeeded: slot) {
                records[Int(current)].next = records[slot].next
                return
            }
            current = records[Int(current)].next
        }
    }

    /// Removes the record at `slot`. The last record moves to this index.
    mutating func remove(_ slot: Int) {
        let last = records.count - 1
        unlink(slot)
        statusCounts[Int(records[slot].standing.raw & 3)] -= 1
        presenceVersion &+= 1
        if slot != last {
            unlink(last)
            records.swapAt(slot, last)
            records.removeLast()
            link(slot)
        } else {
            records.removeLast()
        }
    }

    mutating func update(_ slot: Int, _ change: (inout MemberRecord) -> Void) {
        let place = head(ringPosition(records[slot].node))
        let before = records[slot].knowledge
        change(&records[slot])
        let after = records[slot].knowledge
        guard before != after else { return }
        changes.append(before)
        let difference = after.share &- before.share
        sums[place] &+= difference
        total &+= difference
        let (old, new) = (before.standing.status, after.standing.status)
        if old != new {
            statusCounts[Int(old.rawValue)] -= 1
            statusCounts[Int(new.rawValue)] += 1
            if (old.rawValue < 2) != (new.rawValue < 2) { presenceVersion &+= 1 }
        }
    }

    /// Returns the knowledge that each change since the last call replaced. For a new member, it has generation 0.
    mutating func takeChanges() -> [Knowledge] {
        defer { changes = [] }
        return changes
    }

    // MARK: Ranges

    private func places(_ range: HashRange) -> Range<Int>? {
        guard range.bits <= Int(headBits) else { return nil }
        let shift = Int(headBits) - range.bits
        return (Int(range.prefix) << shift)..<((Int(range.prefix) + 1) << shift)
    }

    private func place(around range: HashRange) -> Int { Int(range.prefix >> UInt32(range.bits - Int(headBits))) }

    func sum(_ range: HashRange) -> UInt64 {
        var sum: UInt64 = 0
        if let places = places(range) {
            for place in places { sum &+= sums[place] }
        } else {
            forEach(in: range) { sum &+= records[$0].knowledge.share }
        }
        return sum
    }

    func count(_ range: HashRange) -> Int {
        var count = 0
        if let places = places(range) {
            for place in places { count += Int(counts[place]) }
        } else {
            forEach(in: range) { _ in count += 1 }
        }
        return count
    }

    /// Calls `body` with the index of each member in the range.
    func forEach(in range: HashRange, _ body: (Int) -> Void) {
        if let places = places(range) {
            for place in places { forEach(at: place, body) }
        } else {
            forEach(at: place(around: range)) { slot in
                if range.contains(ringPosition(records[slot].node)) { body(slot) }
            }
        }
    }

    private func forEach(at place: Int, _ body: (Int) -> Void) {
        var slot = heads[place]
        while slot >= 0 {
            body(Int(slot))
            slot = records[Int(slot)].next
        }
    }

    /// Returns the next `count` present nodes that follow `node` on the ring.
    func successors(of node: Int32, count: Int) -> [Int32] {
        var found: [Int32] = []
        let wanted = Swift.min(count, presentCount)
        guard wanted > 0 else { return found }
        let position = ringPosition(node)
        let start = head(position)
        var chain: [(UInt32, Int32)] = []
        for step in 0...heads.count {
            let place = (start + step) & (heads.count - 1)
            guard heads[place] >= 0 else { continue }
            chain.removeAll(keepingCapacity: true)
            forEach(at: place) { slot in
                let record = records[slot]
                guard record.isPresent, record.node != node else { return }
                let other = ringPosition(record.node)
                // The part of the ring that contains `node` is searched twice: first for nodes after `node`, and at the
                // end for nodes before it.
                if step == 0, (other, record.node) < (position, node) { return }
                if step == heads.count, (other, record.node) > (position, node) { return }
                chain.append((other, record.node))
            }
            chain.sort { $0 < $1 }
            for (_, other) in chain {
                found.append(other)
                if found.count == wanted { return found }
            }
        }
        return found
    }
}
