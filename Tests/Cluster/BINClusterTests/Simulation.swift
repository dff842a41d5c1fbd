import BINCluster
import BINMessages
import BINWire
import TestSupport

/// A cluster in one process: its members, a network with delays and partitions, and a simulated clock.
///
/// The seed determines the whole run, so a run can be repeated.
struct Simulation {
    /// A packet on its way.
    private struct Flight {
        var at: Int64
        var order: UInt64
        var from: Int32
        var to: Int32
        var bytes: [UInt8]
    }

    var members: [Int32: ClusterMember] = [:]
    /// The events of each node, in order.
    var events: [Int32: [ClusterEvent]] = [:]
    var delivered: [Int32: [(source: Int32, bytes: [UInt8])]] = [:]
    var offers: [Int32: [SyncOffer]] = [:]
    var parts: [Int32: [(SyncPart, [UInt8])]] = [:]
    var commands: [Int32: [WireName]] = [:]
    var bridged: [(Int32, [UInt8], [BINEndpoint])] = []
    var sentBytes: [Int32: Int] = [:]
    var packets = 0
    var now = Instant(nanoseconds: 1_000_000_000, unixSeconds: 1_700_000_000)
    /// Whether packets from one node reach another.
    var connects: (Int32, Int32) -> Bool = { _, _ in true }
    /// Whether the sender is notified of packets that do not arrive.
    var failuresShow = false
    /// Whether all received chunks of a sync are applied at once.
    var appliesSync = true
    /// Called for each packet that is sent.
    var onSend: ((_ from: Int32, _ to: Int32, _ bytes: [UInt8]) -> Void)?
    /// Whether a single packet is lost, although the nodes can connect.
    var loses: (_ from: Int32, _ to: Int32, _ bytes: [UInt8]) -> Bool = { _, _, _ in false }
    private var random: SeededRandom
    private var flights: [Flight] = []
    private var order: UInt64 = 0
    private var wakeups: [Int32: Int64] = [:]

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    static func url(_ id: Int32) -> BINEndpoint { BINEndpoint(host: "10.0.\(id / 250).\(id % 250 + 1)", port: 5555) }

    static func address(_ id: Int32) -> IPAddress { url(id).address ?? IPAddress(ipv4: 0) }

    static func configuration(
        _ id: Int32, knows: [Int32] = [], release: Release = Release(3, 6, 8)
    ) -> MemberConfiguration {
        var configuration = MemberConfiguration(cluster: 1, node: id, url: url(id), release: release)
        configuration.becomeFullMember()
        configuration.nodes = knows.map { NodeConfiguration(node: $0, url: url($0)) }
        configuration.discoversNodes = true
        return configuration
    }

    mutating func add(_ configuration: MemberConfiguration) throws {
        let id = configuration.node
        members[id] = try ClusterMember(configuration)
        act(id) { $0.start(at: $1) }
    }

    /// Removes a node. To restart it, call `add` again.
    mutating func kill(_ id: Int32) {
        members[id] = nil
        wakeups[id] = nil
    }

    /// Calls `body` with a member and performs the resulting actions.
    mutating func act(_ id: Int32, _ body: (inout ClusterMember, Instant) -> Void) {
        guard var member = members[id] else { return }
        body(&member, now)
        let actions = member.actions
        member.actions = []
        members[id] = member
        perform(actions, of: id)
        wakeups[id] = members[id]?.nextTick
    }

    private mutating func receive(_ flight: Flight) {
        let bytes = flight.bytes.span.bytes
        guard let framing = members[flight.to]?.dialect.framing,
            let header = try? PacketHeader(parsing: bytes, framing: framing)
        else { return }
        let address = members[flight.from]?.configuration.url.address ?? Simulation.address(flight.from)
        let source = PacketSource(address: address, connection: UInt64(flight.from))
        act(flight.to) { $0.receive(flight.bytes.span.bytes, header, from: source, at: $1) }
    }

    private mutating func perform(_ actions: [ClusterAction], of id: Int32) {
        for action in actions {
            switch action {
            case .send(let bytes, let to): transmit(bytes, id, to, at: members[id]?.url(of: to))
            case .answer(let bytes, let connection): transmit(bytes, id, Int32(connection))
            case .sendOverBridge(let bytes, let urls): bridged.append((id, bytes, urls))
            case .deliver(let delivery):
                delivered[id, default: []].append((delivery.source, Array(delivery.packet[delivery.body])))
            case .applySync(let part):
                parts[id, default: []].append((part, Array(part.packet[part.chunks])))
                guard appliesSync else { continue }
                act(id) { $0.syncApplied(part.capability, chunks: part.count ?? 0, at: $1) }
            case .provideSync(let offer): offers[id, default: []].append(offer)
            case .runCommand(let name, _, _): commands[id, default: []].append(name)
            case .resolve: break
            case .event(let event): events[id, default: []].append(event)
            }
        }
    }

    /// - Parameter url: the receiver's URL as the sender knows it. If it is outdated, the packet is lost.
    private mutating func transmit(_ bytes: [UInt8], _ from: Int32, _ to: Int32, at url: BINEndpoint? = nil) {
        packets += 1
        sentBytes[from, default: 0] += bytes.count
        onSend?(from, to, bytes)
        guard !loses(from, to, bytes) else { return }
        guard connects(from, to), let current = members[to]?.configuration.url, url ?? current == current else {
            if failuresShow { act(from) { $0.sendFailed(to: to, packets: [bytes], at: $1) } }
            return
        }
        // The delay between two nodes is constant, so packets of one connection stay in order.
        let delay =
            100_000 + Int64((UInt64(bitPattern: Int64(from)) &* 0x9E37_79B9 &+ UInt64(to) &* 0x85EB_CA6B) % 900_000)
        push(Flight(at: now.nanoseconds + delay, order: order, from: from, to: to, bytes: bytes))
        order += 1
    }

    /// Delivers a packet to a node as if another node had sent it.
    mutating func inject(_ bytes: [UInt8], from: Int32, to: Int32) {
        receive(Flight(at: now.nanoseconds, order: 0, from: from, to: to, bytes: bytes))
    }

    /// Advances the clock, and delivers packets and ticks when they are due.
    mutating func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        while true {
            let tick = wakeups.min { ($0.value, $0.key) < ($1.value, $1.key) }
            let flight = flights.first
            let next = Swift.min(tick?.value ?? .max, flight?.at ?? .max)
            guard next <= end.nanoseconds else { break }
            move(to: Swift.max(next, now.nanoseconds))
            if let flight, flight.at <= tick?.value ?? .max {
                pop()
                if connects(flight.from, flight.to) { receive(flight) }
            } else if let tick {
                act(tick.key) { $0.tick(at: $1) }
            }
        }
        move(to: end.nanoseconds)
    }

    private mutating func move(to nanoseconds: Int64) {
        now = Instant(
            nanoseconds: nanoseconds, unixSeconds: 1_700_000_000 + (nanoseconds - 1_000_000_000) / 1_000_000_000)
    }

    // MARK: Flights, as a heap ordered by time

    private func precedes(_ left: Int, _ right: Int) -> Bool {
        (flights[left].at, flights[left].order) < (flights[right].at, flights[right].order)
    }

    private mutating func push(_ flight: Flight) {
        flights.append(flight)
        var child = flights.count - 1
        while child > 0, precedes(child, (child - 1) / 2) {
            flights.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    private mutating func pop() {
        flights.swapAt(0, flights.count - 1)
        flights.removeLast()
        var parent = 0
        while 2 * parent + 1 < flights.count {
            var child = 2 * parent + 1
            if child + 1 < flights.count, precedes(child + 1, child) { child += 1 }
            guard precedes(child, parent) else { break }
            flights.swapAt(child, parent)
            parent = child
        }
    }
}

extension ClusterMember {
    /// The state of the link to a node.
    func link(_ id: Int32) -> LinkState? { snapshot.nodes.first { $0.node == id }?.link }
}

/// Returns a packet of a module, without its trailer.
func modulePacket(_ capability: String = "dialog-dlg-repl", type: Int32 = 1, fields: [Int32]) throws -> [UInt8] {
    var writer = PacketWriter()
    let name = Array(capability.utf8)
    try writer.begin(capability: name.span.bytes, type: type, version: 4, framing: .v2_3)
    for field in fields { try writer.write(field) }
    try writer.finish()
    return writer.copyBytes()
}
