import BINMember
import BINMessages
import BINWire
import Scheduling
import Testing

@testable import BINSources

@Suite struct SyncBacklogTests {
    private let applied = SharedValue<[UInt8]>([])

    /// Returns a backlog that has got 100 numbered packets of a sixteenth of what it applies at once.
    private func backlog(limit: Int) throws -> SyncBacklog {
        var producer = try ReplicationProducer(
            for: Release(3, 6, 8), routing: Routing(cluster: 1, source: 1, destination: 2))
        let packet = try producer.insert(Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0))
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let backlog = SyncBacklog(limit: limit) { [applied] bytes, _ in
            let number = bytes.array[0]
            applied.act { $0.append(number) }
        }
        for number in UInt8(0)..<100 {
            let bytes = [UInt8](repeating: number, count: SyncBacklog.immediate / 16)
            backlog.add(bytes, header)
        }
        backlog.finish()
        return backlog
    }

    @Test func `a large sync arrives without waiting for its receiver, and keeps its order`() async throws {
        let backlog = try backlog(limit: 84)
        #expect(applied.act { $0 } == Array(0..<16))
        #expect(await backlog.run())
        #expect(applied.act { $0 } == Array(0..<100))
    }

    @Test func `the pause after failed syncs doubles up to five minutes`() {
        var (rests, now) = (SyncRests(), TimePoint.now)
        let pauses = (0..<8).map { _ in
            rests.noteFailure(at: now)
            defer { now += .seconds(1000) }
            return rests.rest(at: now).components.seconds
        }
        let longest: [Int64] = [10, 20, 40, 80, 160, 320, 320, 320]
        #expect(zip(pauses, longest).allSatisfy { ($1 / 2...$1).contains($0) } && rests.rest(at: now) == .zero)
    }

    @Test func `a sync that exceeds the limit fails`() async throws {
        #expect(try await !backlog(limit: 83).run())
    }
}
