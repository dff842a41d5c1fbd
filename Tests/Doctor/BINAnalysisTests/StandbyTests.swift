import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct StandbyTests {
    private typealias Announcement = (node: Int32, states: [String: Int32])

    private let server: Announcement = (1, [CapabilityName.contacts: 1, CapabilityName.dialogs: 1])
    private let standby: Announcement = (9, [CapabilityName.contacts: 0, "ext-standby": 0])

    private func guests(after announcements: Announcement...) throws -> Set<Int32> {
        let (release, time) = (Release(4, 0, 1), CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000))
        let address = try #require(IPAddress("192.0.2.100"))
        var observer = LiveClusterObserver(
            cluster: 1, node: 100, address: IPEndpoint(address, port: 5555), release: release, at: time)
        for (id, states) in announcements {
            var (update, node, texts) = (CapabilityUpdate(), NodeCapabilities(), TextArena())
            node.node = id
            for (name, value) in states {
                var state = CapabilityState()
                (state.capability, state.state) = (texts.add(name), value)
                node.capabilities.append(state)
            }
            (update.origin.cluster, update.origin.source, update.nodes, update.path.nodes) = (1, id, [node], [id])
            let layout = try #require(ReplicationLayouts(release).sync)
            let routing = Routing(cluster: 1, source: id, destination: 100)
            let packet = try #require(update.packet(in: layout, texts: texts.bytes, routing: routing))
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            let source = try #require(IPAddress("192.0.2.\(id)"))
            observer.receive(packet.span.bytes, header, from: source, at: time)
        }
        return observer.cluster().guests
    }

    @Test func `a member that offers its copy beside a server is a guest`() throws {
        #expect(try guests(after: server, standby) == [9])
    }

    @Test func `standbys without a server are judged`() throws {
        #expect(try guests(after: (8, [CapabilityName.contacts: 1, "ext-standby": 1]), standby) == [])
    }

    @Test func `a server that takes the id of a standby is judged`() throws {
        #expect(try guests(after: server, standby, (9, server.states)) == [])
    }
}
