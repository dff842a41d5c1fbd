import BINMessages
import BINTransport
import Testing

@testable import BINSources

@Suite struct SyncSizeTests {
    @Test(arguments: [
        (0, 0, true), (140_000, 0, true), (140_001, 0, false), (1_000_000, 134_217_728, false),
        (1_000_000, 268_435_456, true), (3_000_000, 2 * Int(ReceiveBuffer.requested), true), (Int.max, 1 << 30, false),
    ])
    func `a sync is safe if the kernel can hold what the server cannot`(contacts: Int, buffer: Int, isSafe: Bool) {
        let obstacle = SyncSize(contacts: contacts, buffer: buffer).obstacle
        #expect(isSafe ? obstacle == nil : obstacle?.contains("net.core.rmem_max=600000000") == true)
    }

    @Test func `early releases queue less of a sync`() {
        let releases = ["3.2.19", "3.4.9", "3.4.10", "3.5.2", "3.5.3", "3.6.0"].map { Release($0) }
        let areSafe = releases.map { SyncSize(contacts: 40_000, release: $0, buffer: 0).obstacle == nil }
        #expect(areSafe == [false, false, true, false, true, true])
    }

    @Test func `only a list of many contacts is long`() {
        #expect([0, 2000, 2001, .max].map { SyncSize(contacts: $0).hasLongList } == [false, false, true, true])
    }

    @Test func `only the callers of a very large server wait for each other`() {
        let waits = [0, 199_999, 200_000, 1_000_000, .max].map { SyncSize(contacts: $0).effort.components.seconds }
        #expect(waits == [0, 0, 2, 10, 10])
    }
}
