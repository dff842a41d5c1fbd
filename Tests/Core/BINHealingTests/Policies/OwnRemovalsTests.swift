import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

/// Each test fails without the special case that it names.
@Suite struct OwnRemovalsTests {
    private var scene: Scene
    private var removals = OwnRemovals()
    private let call: LedgerEntry
    /// The end of that call on the own server.
    private let end: LedgerEntry

    init() throws {
        scene = try Scene()
        call = try scene.call(origin: 1, ago: 50, isPinged: true)
        end = try scene.entry(origin: 1) { server in
            _ = server.invite(ModelCall("call"))
            return server.end(server.dialogs[0])
        }
        scene.ledger.put(call)
    }

    @Test mutating func `a host that lacks an address gets no answers to its pings`() {
        #expect(removals.entry(for: end, scene.ledger, scene.evidence)?.state == .removed)
        scene.evidence.traits.hasAddresses = false
        #expect(removals.entry(for: end, scene.ledger, scene.evidence)?.isTimeout == true)
    }

    @Test mutating func `a second end of a withheld call is withheld, too`() throws {
        scene.ledger.put(try scene.call(origin: 1, ago: 50).with { ($0.state, $0.isTimeout) = (.abandoned, true) })
        #expect(OwnRemovals.doubted(end, scene.ledger, scene.evidence)?.state == .abandoned)
    }

    @Test func `an end with an uncertain time never counts later`() {
        let entry = OwnRemovals.doubted(end.with { $0.slack = 500 }, scene.ledger, scene.evidence)
        #expect(entry?.state == .abandoned && entry?.isTimeout == false)
    }

    @Test(arguments: [(40, nil, true), (5, nil, false), (40, 30, false)] as [(Int64, Int64?, Bool)])
    mutating func `a withheld end counts if the server had the tag before, and no other took it since`(
        takenAgo: Int64, rivalAgo: Int64?, counts: Bool
    ) throws {
        scene.takeTag(ago: takenAgo)
        if let rivalAgo { scene.notePeerTenure(from: rivalAgo, to: 20) }
        scene.evidence.traits.hasAddresses = false
        let withheld = removals.entry(for: end, scene.ledger, scene.evidence)
        scene.ledger.put(try #require(withheld))
        removals.tick(&scene.ledger, scene.evidence, &scene.agenda)
        #expect(scene.ledger[call.key]?.state == (counts ? .removed : .abandoned))
    }

    @Test mutating func `the pings of a phone cannot have failed before its latest registration`() throws {
        var pair = Pair()
        pair.partition { _ in }
        let agent = try #require(pair.agents[0])
        (scene.ledger, scene.evidence) = (agent.ledger, agent.evidence)
        for (ago, state) in [(2, LedgerEntry.State.removed), (30, .abandoned)] {
            let contact = try scene.contact(origin: 1, ago: Int64(ago)) {
                $0.branchFlags = BranchFlags(names: ["REMOVE"])
            }
            scene.ledger.put(contact)
            let removal = contact.removed.with { $0.time = scene.now }
            #expect(removals.entry(for: removal, scene.ledger, scene.evidence)?.state == state)
        }
    }
}
