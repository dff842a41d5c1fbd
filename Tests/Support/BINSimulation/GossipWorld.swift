package import BINGossip
package import BINMessages
package import BINWire

/// Simulated nodes with clocks and disks, and the network between them. The same seed always gives the same run.
package final class GossipWorld {
    /// A simulated node. `member` is nil while the node is not running.
    package struct Node {
        package var configuration: GossipConfiguration
        package var member: GossipMember?
        package var disk: [UInt8]?
        /// The bytes of `configuration.url`, for comparison with the destinations of packets.
        fileprivate var url: [UInt8] = []
        fileprivate var address = IPAddress.unspecified
        /// The number of starts and crashes. Ticks that were scheduled before the latest start or crash are dropped.
        var starts = 0
        /// The end of the node's pause, in simulated nanoseconds.
        var pausedUntil: Int64 = 0
        var scheduledTick: Int64 = .max
        /// The error of the node's clock: its offset in nanoseconds, and its speed relative to simulated time.
        var clockOffset: Int64 = 0
        var clockRate = 1.0
        var wallOffset: Int64 = 0
        package var sentBytes = 0
    }

    enum Event {
        case tick(Int, starts: Int)
        case packet(GossipPacket, from: Int, to: Int)
        case bytes([UInt8], from: Int, to: Int, isStream: Bool)
    }

    package private(set) var nodes: [Node] = []
    package var network = SimulatedNetwork()
    package var random: SeededRandom
    /// The simulated time, in nanoseconds.
    package private(set) var time: Int64 = 0
    /// Descriptions of the rule violations so far.
    package private(set) var violations: [String] = []
    /// A hash of all events so far. Two runs are identical if their hashes are equal.
    package private(set) var scheduleHash: UInt64 = 0
    package private(set) var steps = 0
    /// Called for each event that a node reports, with the index of the node.
    package var onEvent: ((GossipWorld, Int, GossipEvent) -> Void)?
    /// Whether nodes exchange encoded packets. Otherwise they exchange messages as values, which is faster.
    let usesBytes: Bool
    private var queue = EventQueue<Event>()
    private var places: [BINEndpoint: Int] = [:]
    private var moves = 0
    private var writer = PacketWriter()

    /// The number of header bytes: IP and UDP for a datagram, IP and TCP for a stream packet.
    private static let datagramHeaders = 28
    private static let streamHeaders = 40

    package init(seed: UInt64, usesBytes: Bool) {
        random = SeededRandom(seed: seed)
        self.usesBytes = usesBytes
    }

    package static func url(_ index: Int) -> BINEndpoint {
        BINEndpoint(host: "10.\(index >> 16 & 0xFF).\(index >> 8 & 0xFF).\(index & 0xFF)", port: 5555)
    }

    package func violate(_ text: String) {
        if violations.count < 20 { violations.append(text) }
    }

    /// Adds a node that is not running yet. Its node ID is its index plus 1.
    @discardableResult
    package func add(_ configure: (inout GossipConfiguration) -> Void) -> Int {
        let index = nodes.count
        let url = GossipWorld.url(index)
        var configuration = GossipConfiguration(cluster: 1, node: Int32(index + 1), url: url)
        configure(&configuration)
        nodes.append(Node(configuration: configuration))
        place(index, at: url)
        return index
    }

    private func place(_ index: Int, at url: BINEndpoint) {
        places[nodes[index].configuration.url] = nil
        places[url] = index
        nodes[index].configuration.url = url
        nodes[index].url = Array(url.description.utf8)
        nodes[index].address = url.address ?? .unspecified
    }

    /// Changes the address of a node that is not running.
    package func move(_ index: Int) {
        moves += 1
        place(index, at: GossipWorld.url(1 << 20 + moves))
    }

    /// Sets how far the clocks of a node deviate from simulated time.
    package func skew(_ index: Int, rate: Double, offset: Int64, wallSeconds: Int64) {
        nodes[index].clockRate = rate
        nodes[index].clockOffset = offset
        nodes[index].wallOffset = wallSeconds
    }

    package func isAlive(_ index: Int) -> Bool { nodes[index].member.map { !$0.hasLeft } ?? false }

    package var alive: [Int] { nodes.indices.filter(isAlive) }

    /// Returns the time according to the clocks of a node.
    package func now(_ index: Int) -> Instant {
        let node = nodes[index]
        let local = node.clockOffset + Int64(Double(time) * node.clockRate)
        return Instant(nanoseconds: local, unixSeconds: 1_790_000_000 + time / 1_000_000_000 + node.wallOffset)
    }

    private func worldTime(_ index: Int, local: Int64) -> Int64 {
        let node = nodes[index]
        // Adds a nanosecond, so that rounding never wakes a node too early.
        return Int64((Double(local - node.clockOffset) / node.clockRate).rounded(.up)) + 1
    }

    package func start(_ index: Int) {
        nodes[index].starts += 1
        nodes[index].pausedUntil = 0
        nodes[index].scheduledTick = .max
        nodes[index].member = GossipMember(
            nodes[index].configuration, memory: nodes[index].disk, seed: random.next(), at: now(index))
        act(index) { $0.start(at: $1) }
    }

    /// Starts all nodes at once. Each of them already knows all others.
    package func startEstablished() {
        for index in nodes.indices {
            nodes[index].starts += 1
            nodes[index].member = GossipMember(nodes[index].configuration, seed: random.next(), at: now(index))
        }
        let members = nodes.compactMap(\.member)
        for index in nodes.indices {
            let now = now(index)
            nodes[index].member?.know(members, at: now)
            nodes[index].member?.start(at: now)
            nodes[index].member?.actions = []
            schedule(index)
        }
    }

    package func crash(_ index: Int, losesDisk: Bool) {
        nodes[index].member = nil
        nodes[index].starts += 1
        if losesDisk { nodes[index].disk = nil }
    }

    /// Pauses a node for `duration` nanoseconds. Packets to the node wait until the pause ends.
    package func pause(_ index: Int, for duration: Int64) {
        nodes[index].pausedUntil = time + duration
    }

    /// Calls `body` with the gossip member of a node, then performs the actions that the member requested.
    package func act(_ index: Int, _ body: (inout GossipMember, Instant) -> Void) {
        guard var member = nodes[index].member else { return }
        nodes[index].member = nil
        body(&member, now(index))
        let actions = member.actions
        member.actions = []
        nodes[index].member = member
        perform(actions, of: index)
        schedule(index)
    }

    package func run(until end: Int64) {
        while let next = queue.nextTime, next <= end, let (time, event) = queue.removeFirst() {
            self.time = time
            steps += 1
            switch event {
            case .tick(let index, let starts):
                guard nodes[index].starts == starts else { continue }
                guard nodes[index].scheduledTick == time else { continue }
                if nodes[index].pausedUntil > time {
                    nodes[index].scheduledTick = nodes[index].pausedUntil
                    queue.add(event, at: nodes[index].pausedUntil)
                    continue
                }
                note(time, index, 1)
                nodes[index].scheduledTick = .max
                act(index) { $0.tick(at: $1) }
            case .packet(let packet, let from, let to):
                if waits(event, to) { continue }
                note(time, to, 2)
                act(to) { $0.take(packet.message, from: packet.sender, source(from, packet.isStream), at: $1) }
            case .bytes(let bytes, let from, let to, let isStream):
                if waits(event, to) { continue }
                note(time, to, 3)
                act(to) { member, now in
                    let span = bytes.span.bytes
                    guard let header = try? PacketHeader(datagram: span, framing: .v2_3) else { return }
                    member.receive(span, header, from: source(from, isStream), at: now)
                }
            }
        }
        time = max(time, end)
    }

    private func waits(_ event: Event, _ index: Int) -> Bool {
        guard nodes[index].pausedUntil > time else { return false }
        queue.add(event, at: nodes[index].pausedUntil)
        return true
    }

    private func note(_ time: Int64, _ index: Int, _ kind: UInt64) {
        scheduleHash =
            (scheduleHash ^ UInt64(bitPattern: time) ^ UInt64(index) << 48 ^ kind << 60) &* 0x0000_0100_0000_01B3
    }

    private func source(_ index: Int, _ isStream: Bool) -> PacketSource {
        PacketSource(address: nodes[index].address, connection: UInt64(index), isStream: isStream)
    }

    private func schedule(_ index: Int) {
        guard let local = nodes[index].member?.nextTick else { return }
        let next = max(time, worldTime(index, local: local))
        guard next < nodes[index].scheduledTick else { return }
        nodes[index].scheduledTick = next
        queue.add(.tick(index, starts: nodes[index].starts), at: next)
    }

    private func perform(_ actions: [GossipAction], of index: Int) {
        for action in actions {
            switch action {
            case .send(let packet): send(packet, from: index)
            case .store(let bytes): nodes[index].disk = bytes
            case .event(let event): onEvent?(self, index, event)
            }
        }
    }

    private func send(_ packet: GossipPacket, from index: Int) {
        let limits = nodes[index].configuration.limits
        nodes[index].sentBytes +=
            packet.size + (packet.isStream ? GossipWorld.streamHeaders : GossipWorld.datagramHeaders)
        if packet.size > (packet.isStream ? limits.packetBytes : limits.datagramBytes) {
            violate("node \(index + 1) sent \(packet.size) bytes \(packet.isStream ? "on a stream" : "in a datagram")")
        }
        let destination: Int?
        switch packet.target {
        case .member(let node, let url):
            let index = Int(node) - 1
            destination = nodes.indices.contains(index) && nodes[index].url == url ? index : nil
        case .neighbour(let url): destination = places[url]
        case .source(let source): destination = Int(source.connection)
        }
        guard let destination, nodes.indices.contains(destination) else { return }
        let delays =
            packet.isStream
            ? network.stream(from: index, to: destination, using: &random).map { [$0] } ?? []
            : network.datagram(from: index, to: destination, using: &random)
        guard !delays.isEmpty else { return }
        guard usesBytes else {
            for delay in delays { queue.add(.packet(packet, from: index, to: destination), at: time + delay) }
            return
        }
        do throws(WireError) {
            try packet.encode(into: &writer)
        } catch {
            violate("node \(index + 1) could not encode a packet: \(error)")
            return
        }
        let bytes = writer.copyBytes()
        if bytes.count != packet.size {
            violate("node \(index + 1) reported \(packet.size) bytes for a packet of \(bytes.count)")
        }
        for delay in delays {
            queue.add(.bytes(bytes, from: index, to: destination, isStream: packet.isStream), at: time + delay)
        }
    }
}
