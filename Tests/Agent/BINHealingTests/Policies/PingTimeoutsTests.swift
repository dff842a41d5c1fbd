import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

@Suite struct PingTimeoutsTests {
    private var scene: Scene

    init() throws { scene = try Scene() }

    @Test mutating func `a host that lacks an address gets no answers to its pings`() throws {
        let contact = try scene.contact(origin: 1, ago: 50) { $0.branchFlags = BranchFlags(names: ["REMOVE"]) }
        scene.ledger.put(contact)
        let removal = try scene.entry(origin: 1) { $0.remove(Pair.contact("alice")) }
        #expect(PingTimeouts.entry(for: removal, scene.ledger, scene.evidence).state == .removed)
        scene.evidence.traits.hasAddresses = false
        let withheld = PingTimeouts.entry(for: removal, scene.ledger, scene.evidence)
        #expect(withheld.isTimeout && !withheld.version.isRemoval && withheld.key == contact.key)
    }

    @Test mutating func `a flag whose name is unknown may be that of the pings`() throws {
        func isPinged(_ entry: LedgerEntry) -> Bool { PingTimeouts.isPinged(entry.version, scene.evidence) }
        let named = try scene.contact { $0.branchFlags = BranchFlags(names: ["NAT"]) }
        var contact = Pair.contact("alice")
        contact.branchFlags = ModelServer.flags(named: ["NAT"])
        let bits = try scene.entry { server in
            server = ModelServer(2, release: ModelServer.oldRelease)
            return server.register(contact)
        }
        let plain = try scene.contact()
        #expect(isPinged(bits) && !isPinged(named))
        scene.evidence.traits.pingedContacts = .anyFlagged
        #expect(isPinged(named) && !isPinged(plain))
        scene.evidence.traits.pingedContacts = .none
        #expect(!isPinged(named))
    }
}
