import BINHealing
import BINMessages
import BINReplica
import BINWire

/// Two to seven servers with agents that heal, under splits, crashes and wrong clocks. A seed decides everything.
///
/// No agent may remove the present form of a record. In the end, each server must have what phones and callers know.
/// A change that no log has exempts its record (Spec/extensions/healing.md, limits). After a further registration, each server
/// must have that one, but may keep an earlier form. A record may be absent if the packet of a server has wrongly removed it, and an
/// agent has been away since its latest change: that looks like an end without a log.
package struct HealingScenario: Sendable {
    /// A part of the design to take out, which shows that the checks need it.
    package enum Omission: CaseIterable, Sendable {
        /// The agents log no removals.
        case tombstones
        /// The agents do not learn that a stalled connection has drained.
        case repeatAfterStall
    }

    private let seed: UInt64
    private let omission: Omission?
    private let isLarge: Bool

    /// - Parameter isLarge: whether the agents treat the few phones as they would a million.
    package init(seed: UInt64, without omission: Omission? = nil, isLarge: Bool = false) {
        (self.seed, self.omission, self.isLarge) = (seed, omission, isLarge)
    }

    /// Returns the rules that were broken, as sentences.
    package func run() -> [String] {
        var world = HealingWorld(seed: seed, without: omission, isLarge: isLarge)
        var users = SimulatedUsers()
        for step in 0..<500 {
            // A start, a time with faults, and one in which all must heal.
            if (25..<225).contains(step) { world.disturb() }
            if step == 225 { world.mendAll() }
            if step < 250 { users.act(in: &world) }
            world.step { server, repair in users.check(repair, on: &server) }
            if step > 300, world.isSettled { break }
        }
        return users.violations + world.hosts.flatMap { users.faults(of: $0.server, node: $0.node, in: world) }
    }
}

/// Phones and callers, who know the truth.
private struct SimulatedUsers {
    private struct Record {
        var callID = ""
        var cseq: Int32 = 0
        var isLive = false
        var changedAt: Int64 = -10_000
        /// The server and the id of a call.
        var host = 0
        var id: UInt64?
        /// Whether a change has left no trace in any log.
        var isExempt = false
        /// Whether the latest change is in a log.
        var isLogged = false
    }

    /// Two phones share each AoR.
    private var phones = [Record](repeating: Record(), count: 12)
    private var calls: [Record] = []
    private(set) var violations: [String] = []

    private static func uri(_ index: Int) -> String { "sip:\(index)@192.0.2.1" }

    mutating func act(in world: inout HealingWorld) {
        let host = world.random.below(world.hosts.count)
        guard world.hosts[host].isUp else { return }
        switch world.random.below(12) {
        case 0...4: change(phone: world.random.below(phones.count), at: host, &world)
        case 5 where calls.count < 12:
            calls.append(Record(callID: "call-\(calls.count)", host: host))
            change(call: calls.count - 1, &world)
        case 6 where !calls.isEmpty: change(call: world.random.below(calls.count), &world)
        default: break
        }
    }

    private mutating func change(phone index: Int, at host: Int, _ world: inout HealingWorld) {
        var phone = phones[index]
        guard world.now - phone.changedAt >= 1200 else { return }
        defer { phones[index] = phone }
        (phone.changedAt, phone.cseq) = (world.now, phone.cseq + 1)
        phone.isLogged = world.hosts[host].logsExactly(at: world.now)
        phone.isExempt = phone.isExempt || !phone.isLogged
        if phone.isLive, world.random.happens(1, of: 3) {
            phone.isLive = false
            let stored = world.hosts[host].server.contacts.first { $0.uri == Self.uri(index) }
            if stored?.callID != phone.callID { phone.isExempt = true }
            // Its AoR delete can hit the other phone.
            if !phone.isLogged { (phones[index ^ 1].isExempt, phones[index ^ 1].isLogged) = (true, false) }
            if let stored { world.perform(at: host) { $0.remove(stored) } }
            return
        }
        if phone.callID.isEmpty || world.random.happens(1, of: 4) { (phone.callID, phone.cseq) = ("\(world.now)", 1) }
        phone.isLive = true
        var contact = Contact(AddressOfRecord("user\(index / 2)"), uri: Self.uri(index), expires: Contact.permanent)
        (contact.callID, contact.cseq) = (phone.callID, phone.cseq)
        contact.lastModified = UInt64(world.hosts[host].instant(world.now).unixSeconds)
        world.perform(at: host) { $0.register(contact) }
    }

    private mutating func change(call index: Int, _ world: inout HealingWorld) {
        var call = calls[index]
        guard call.isLive || call.cseq == 0, world.now - call.changedAt >= 1200, world.hosts[call.host].isUp else {
            return
        }
        defer { calls[index] = call }
        let stored = world.hosts[call.host].server.dialogs.first { $0.callID == call.callID }
        call.isExempt =
            call.isExempt || !world.hosts[call.host].logsExactly(at: world.now) || call.isLive && stored == nil
        (call.changedAt, call.cseq) = (world.now, call.cseq + 1)
        call.isLive = call.cseq == 1 || stored != nil && world.random.happens(1, of: 2)
        if call.isLive {
            world.perform(at: call.host) { $0.invite(call.callID, cseq: Int(call.cseq)) }
            call.id = world.hosts[call.host].server.dialogs.first { $0.callID == call.callID }?.id
        } else if let stored {
            world.perform(at: call.host) { $0.end(stored) }
        }
    }

    /// Applies a repair, and notes whether it removes the present form of a record.
    mutating func check(_ repair: Repair, on server: inout ModelServer) {
        func present(_ records: ModelServer.Records) -> Set<String> {
            let contacts = records.contacts.filter { contact in
                phones.contains { $0.isLive && ($0.callID, $0.cseq) == (contact.callID, contact.cseq) }
            }
            let live = calls.filter(\.isLive).map(\.callID)
            return Set(contacts.map(\.uri) + records.dialogs.map(\.callID).filter(live.contains))
        }
        // A single packet that stores a record removes none.
        if repair.action == .store, repair.packets.count == 1 { return server.apply(repair.packets[0]) }
        guard let (before, after) = server.apply(watching: repair.packets) else { return }
        let removed = present(before).subtracting(present(after))
        violations += removed.map { "an agent has removed \($0) as \(repair.reason)" }
    }

    func faults(of server: ModelServer, node: Int32, in world: HealingWorld) -> [String] {
        func looksEnded(_ record: Record, _ name: String) -> Bool {
            record.isLive && min(world.losses[name] ?? -1, world.blindAt) > record.changedAt
        }
        var faults: [String] = []
        let (contacts, dialogs) = (server.contacts, server.dialogs)
        for (index, phone) in phones.enumerated() where !phone.isExempt || phone.isLive && phone.isLogged {
            let held = contacts.filter { $0.uri == Self.uri(index) }.map { "\($0.callID)/\($0.cseq)" }
            let expected = phone.isLive ? ["\(phone.callID)/\(phone.cseq)"] : []
            if held.isEmpty || phone.isExempt, looksEnded(phone, Self.uri(index)) { continue }
            if phone.isExempt ? !held.contains(expected) : held != expected {
                faults.append("node \(node) has \(held) of phone \(index), not \(expected)")
            }
        }
        // A change without a trace can also hit another call with its id.
        for call in calls where !calls.contains(where: { $0.isExempt && $0.id == call.id }) {
            let count = dialogs.count { $0.callID == call.callID }
            if count != (call.isLive ? 1 : 0), count > 0 || !looksEnded(call, call.callID) {
                faults.append("node \(node) has \(call.callID) \(count) times")
            }
        }
        return faults
    }
}
