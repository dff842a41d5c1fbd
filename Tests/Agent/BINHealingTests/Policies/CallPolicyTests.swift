import BINMessages
import Testing

@testable import BINHealing

/// Each test fails without the special case that it names.
@Suite struct CallPolicyTests {
    private var scene: Scene

    init() throws { scene = try Scene() }

    // MARK: Exact writes

    @Test mutating func `a passage is written by its number only if no other call on the server has that`() throws {
        let (call, rival) = (try scene.call(), try scene.call("rival"))
        for entry in [call, try scene.call(bucket: 1), rival] { scene.ledger.put(entry) }
        #expect(scene.writes(for: call) == nil)
        scene.ledger.put(rival.removed.with { $0.isMissing = true })
        #expect(scene.writes(for: call) == nil)
        scene.ledger.put(rival.removed)
        #expect(scene.writes(for: call)?.count == 1)
    }

    @Test mutating func `a call is updated only if the server can have no later state`() throws {
        let (theirs, own) = (try scene.call(), try scene.call(origin: 1))
        #expect(scene.messages(for: theirs) == [.dialogUpdated])
        #expect(scene.messages(for: own) == [.dialogCreated])
        #expect(scene.messages(for: theirs, .restored) == [.dialogCreated])
        scene.evidence.gaps.latest = scene.now
        #expect(scene.messages(for: theirs) == [.dialogCreated])
        #expect(scene.messages(for: theirs, .outdated) == [.dialogUpdated])
        #expect(scene.messages(for: theirs, .ordered) == [.dialogUpdated])
    }

    @Test mutating func `after a gap, only the copy that the agent has restored is updated`() throws {
        scene.restartServer()
        scene.evidence.gaps.latest = scene.now
        let restored = try scene.call().with { ($0.isMissing, $0.writtenAt) = (true, scene.now) }
        #expect(scene.messages(for: restored) == [.dialogCreated], "a sync can have brought a later state")
        _ = scene.evidence.syncs.note(.waiting, of: .dialog, at: scene.uptime(ago: 0))
        #expect(scene.messages(for: restored) == [.dialogUpdated])
        #expect(scene.messages(for: restored.with { $0.isMissing = false }) == [.dialogCreated])
        #expect(scene.messages(for: restored.with { $0.writtenAt = 1 }) == [.dialogCreated])
        scene.evidence.gaps.blind = scene.now
        #expect(scene.messages(for: restored) == [.dialogCreated])
    }

    // MARK: The owner lacks the call

    @Test mutating func `a new owner gets no older call that it lacks, but the later state of one that it has`() throws
    {
        scene.takeTag(ago: 5)
        let call = try scene.call().absent
        #expect(scene.objection(to: call) == .ownerLacks)
        #expect(scene.objection(to: call, .outdated) == nil)
    }

    @Test mutating func `an owner gets no call while another server has had its tag, too`() throws {
        scene.takeTag(ago: 50)
        let call = try scene.call().absent
        #expect(scene.objection(to: call) == nil)
        scene.notePeerTenure(from: 20, to: 5)
        #expect(scene.objection(to: call) == .ownerLacks)
    }

    @Test mutating func `a new owner gets a fresh call, unless it would begin to ping it or time it out`() throws {
        scene.takeTag(ago: 0)
        #expect(scene.objection(to: try scene.call(ago: 1).absent) == nil)
        for watched in [try scene.call(ago: 1, isPinged: true), try scene.call(ago: 1, timeout: 1800)] {
            #expect(scene.objection(to: watched.absent) == .ownerLacks)
            #expect(scene.objection(to: watched.with { $0.isMissing = true }) == nil)
        }
    }

    @Test mutating func `an owner gets no call whose session refresh it may have refused`() throws {
        scene.takeTag(ago: 30_000)
        let due = try scene.call(ago: 50, timeout: 40)
        #expect(scene.objection(to: due.absent) == .ownerLacks)
        #expect(scene.objection(to: due.with { $0.isMissing = true }) == nil)
        #expect(scene.objection(to: try scene.call(ago: 30, timeout: 60).absent) == nil)
        #expect(scene.objection(to: try scene.call(ago: 25_000, timeout: 18_000).absent) == nil, "it has no timer")
    }

    @Test mutating func `a new owner gets the calls that its failed sync would have brought`() throws {
        scene.takeTag(ago: 5)
        scene.evidence.syncs.unfinished[.dialog] = 1
        #expect(scene.objection(to: try scene.call().absent) == nil)
    }

    @Test mutating func `a new owner gets the calls from before a gap if all is restored`() throws {
        scene.takeTag(ago: 5)
        let call = try scene.call().absent
        scene.evidence.settings.restore = .all
        #expect(scene.objection(to: call) == .ownerLacks)
        scene.evidence.gaps.latest = scene.now
        #expect(scene.objection(to: call) == nil)
    }

    // MARK: Ends

    @Test mutating func `a backup's lack of a call says nothing while its owner can be asked`() throws {
        let (theirs, own) = (try scene.call().absent, try scene.call(origin: 1).absent)
        #expect(CallPolicy().canEndUnseen(theirs, scene.evidence))
        scene.notePeerTenure(from: 50)
        #expect(!CallPolicy().canEndUnseen(theirs, scene.evidence))
        #expect(CallPolicy().canEndUnseen(own, scene.evidence))
        scene.takeTag(ago: 5)
        #expect(CallPolicy().canEndUnseen(theirs, scene.evidence))
    }

    @Test func `calls with one number collide, unless a new one follows long after an end`() throws {
        let (call, old) = (try scene.call(ago: 0), try scene.call("old", ago: 50))
        #expect(call.collides(with: old) && call.removed.collides(with: old.removed))
        #expect(call.collides(with: try scene.call("recent").removed))
        #expect(!call.collides(with: old.removed))
    }
}
