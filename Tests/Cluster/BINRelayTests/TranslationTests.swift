import BINMessages
import BINRelay
import BINReplica
import BINWire
import TestSupport
import Testing

@testable import FuzzProperties

/// Contacts that a relay sends again in the layout of another release.
@Suite struct TranslationTests {
    /// One release for each layout of contacts since 2.4.7, the first release with versions that servers check.
    static let releases = [
        Release(2, 4, 11), Release(3, 0, 5), Release(3, 1, 17), Release(3, 3, 10), Release(3, 4, 18), Release(3, 5, 9),
        Release(3, 6, 8), Release(4, 0, 1), Release(4, 1, 0),
    ]
    private static let flags = ["NAT", "SIPPING", "OPEN"]

    private static func contact(_ index: Int, _ random: inout SeededRandom, at time: Int64) -> Contact {
        var contact = RandomContact.make(for: Release(2, 4, 11), &random)
        contact.aor = AddressOfRecord("user\(index)")
        contact.uri = "sip:user\(index)@192.0.2.1"
        contact.expires = UInt64(time) + 3600
        contact.cseq = 10
        contact.id = ContactID(aor: contact.aor.name, recordLabel: UInt32(index), contactLabel: 7)
        contact.matching = .uriAndCallID
        // Releases before 3.1 have no other flags.
        contact.flags.formIntersection([.memoryOnly, .extraHop])
        let bits = Int32.random(in: 0..<8, using: &random)
        contact.branchFlags = BranchFlags(bits: bits, names: (0..<3).filter { bits & (1 << $0) != 0 }.map { flags[$0] })
        return contact
    }

    /// Returns contacts with their branch flags as bits and as names. Servers of 3.6 and later also accept bits.
    private static func completed(_ contacts: [Contact]) -> [Contact] {
        contacts.map { contact in
            var contact = contact
            _ = BranchFlagOrder(flags).complete(&contact.branchFlags)
            contact.branchFlags.bits = 0
            return contact
        }
    }

    /// Each release with each other one.
    private static let pairs = releases.flatMap { new in releases.filter { $0 != new }.map { (new: new, old: $0) } }

    @Test func `a server stores what a server of its own release would have sent it`() throws {
        var random = SeededRandom.printed()
        for (new, old) in Self.pairs.sampled {
            // Server 3 runs the release of server 2 and registers the same phones. It shows what server 2 should store.
            var cluster = RelayedCluster([1: new, 2: old])
            var control = RelayedCluster([3: old, 2: old])
            cluster.start()
            control.start()
            for index in 0..<4 {
                var contact = Self.contact(index, &random, at: cluster.now.unixSeconds)
                try cluster.broadcast(from: 1) { try $0.insert(contact) }
                try control.broadcast(from: 3) { try $0.insert(contact) }
                contact.cseq += 1
                contact.expires += 60
                contact.userAgent = "new"
                try cluster.broadcast(from: 1) { try $0.update(contact) }
                try control.broadcast(from: 3) { try $0.update(contact) }
                guard index == 3 else { continue }
                try cluster.broadcast(from: 1) { try $0.delete(contact.key) }
                try control.broadcast(from: 3) { try $0.delete(contact.key) }
            }
            #expect(cluster.contacts(of: 2).count == 3)
            #expect(
                Self.completed(cluster.contacts(of: 2)) == Self.completed(control.contacts(of: 2)), "\(new) to \(old)")
        }
    }

    @Test(arguments: [(3, "a#2#1|b#4#x|"), (1, "a#1#1|b#4#x|")] as [(UInt8, String)])
    func `an older server gets a Boolean as an integer, and an unknown type unchanged`(type: UInt8, expected: String)
        throws
    {
        var cluster = RelayedCluster([1: Release(4, 0, 4), 2: Release(4, 0, 1)])
        cluster.start()
        var (state, texts) = (DialogState(), TextArena())
        (state.callID, state.state) = (texts.add("call"), 4)
        (state.caller.socket, state.callee.socket) = (texts.add("udp:phones"), texts.add("udp:phones"))
        let variables = [
            DialogText.Record(name: [97], type: type, value: [49]), .init(name: [98], type: 4, value: [120]),
        ]
        try cluster.broadcast(from: 1) { try $0.update(state, texts: texts.bytes, variables: variables, profiles: []) }
        let dialogs = try #require(cluster.servers[2]?.dialogs)
        let stored = dialogs.handles.compactMap(dialogs.dialog).map { DialogText.write($0.variables, .typed) }
        #expect(stored == [Array(expected.utf8)])
    }

    @Test func `a flag without a known bit is not guessed`() throws {
        var random = SeededRandom.printed()
        var cluster = RelayedCluster([1: Release(4, 0, 1), 2: Release(3, 4, 18)], flags: ["NAT"])
        cluster.start()
        var contact = Self.contact(1, &random, at: cluster.now.unixSeconds)
        contact.branchFlags = BranchFlags(names: ["NAT", "OPEN"])
        try cluster.broadcast(from: 1) { try $0.insert(contact) }
        #expect(cluster.contacts(of: 2).isEmpty)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [.unknownFlags(["OPEN"])])
    }

    @Test func `the order of flags is learned from contacts that both releases know`() {
        var order = BranchFlagOrder()
        #expect(Self.completed(BranchFlags(names: ["NAT"]), order) == nil)
        var isConsistent = order.learn(bits: 0b110, names: ["NAT", "OPEN"])
        #expect(isConsistent)
        #expect(Self.completed(BranchFlags(names: ["NAT"]), order) == nil)
        isConsistent = order.learn(bits: 0b010, names: ["OPEN"])
        #expect(isConsistent)
        #expect(Self.completed(BranchFlags(names: ["NAT"]), order) == BranchFlags(bits: 0b100, names: ["NAT"]))
        #expect(Self.completed(BranchFlags(bits: 0b010), order) == BranchFlags(bits: 0b010, names: ["OPEN"]))
        // A contradiction means that the servers have different orders.
        isConsistent = order.learn(bits: 0b001, names: ["OPEN"])
        #expect(!isConsistent)
    }

    @Test func `a given order that contradicts the contacts is reported`() {
        var order = BranchFlagOrder(["NAT", "OPEN"])
        let results = [order.learn(bits: 0b01, names: ["NAT"]), order.learn(bits: 0b01, names: ["OPEN"])]
        #expect(results == [true, false])
    }

    private static func completed(_ flags: BranchFlags, _ order: BranchFlagOrder) -> BranchFlags? {
        var flags = flags
        return order.complete(&flags) ? flags : nil
    }
}
