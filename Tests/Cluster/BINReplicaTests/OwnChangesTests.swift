import BINReplica
import Testing

@Suite struct OwnChangesTests {
    private let toMember: [UInt8] = [1, 2, 3, 9, 0, 0, 0]
    private let toPeer: [UInt8] = [1, 2, 3, 2, 0, 0, 0]

    @Test(arguments: [true, false])
    func `a change that the traffic shows in time comes only from there`(isTrafficFirst: Bool) {
        var changes = OwnChanges()
        if !isTrafficFirst { changes.expect(toMember, of: .dialog, at: .zero) }
        let isAdmitted = changes.admit(toPeer.span.bytes, at: .zero)
        if isTrafficFirst { changes.expect(toMember, of: .dialog, at: .zero) }
        let overdue = changes.take(before: .seconds(1), passes: true)
        #expect(isAdmitted && overdue.isEmpty)
    }

    @Test(arguments: [(1, false, false), (1, true, true), (30, true, false)])
    func `a late packet counts again only if slow reading may have changed the order`(
        seconds: Int, hasPeerChanged: Bool, counts: Bool
    ) {
        var changes = OwnChanges()
        changes.expect(toMember, of: .dialog, at: .zero)
        let passed = [-100, 50, 300].map { changes.take(before: .milliseconds($0), passes: true).count }
        if hasPeerChanged { changes.noteChangeOfPeer() }
        let isAdmitted = changes.admit(toPeer.span.bytes, at: .seconds(seconds))
        #expect(passed == [0, 1, 0] && isAdmitted == counts)
    }
}
