import BINMessages
import BINReplica
import BINWire
import TestSupport
import Testing

/// The calls "a" and "b" have the same id (DL-40).
@Suite struct DialogTwinTests {
    private func call(_ name: String) -> DialogTests.Call { DialogTests.Call(callID: name) }

    private func calls(in replica: Replica) -> [String] {
        replica.dialogs.handles.compactMap { replica.dialogs.dialog($0)?.callID }
    }

    private func synced(_ names: [String], by rules: ReplicaConfiguration = .exact(newest)) throws -> Replica {
        var (rules, packets) = (rules, [[UInt8]]())
        var contents = try ChunkContents(for: newest)
        var packer = try SyncPacker(
            CapabilityName.dialogs, dataVersion: contents.dialogVersion ?? 0, for: newest,
            routing: Routing(cluster: 1, source: 2, destination: 9))
        for name in names {
            var (state, arena) = (DialogState(), Arena())
            call(name).fill(&state, &arena)
            let content = try contents.content(of: state, texts: arena.bytes, variables: [], profiles: [])
            try packer.add(content) { packets.append($0.array) }
        }
        try packer.end { packets.append($0.array) }
        rules.dialogBuckets = 1
        var (copy, changes) = (Replica(rules), ReplicaChanges())
        for packet in packets.dropLast() {
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            copy.apply(packet.span.bytes, header, from: 2, release: newest, at: ReplicaTime(seconds: 0), into: &changes)
        }
        return copy
    }

    @Test func `an exact copy takes both from a sync, and a server only the first`() throws {
        #expect(try calls(in: synced(["a", "b", "a"])) == ["a", "b"])
        #expect(try calls(in: synced(["a", "b"], by: ReplicaConfiguration(release: newest, seed: 1))) == ["a"])
    }

    @Test(arguments: [("a", "b"), ("b", "a")])
    func `each ends by its own packet, also if that is repeated`(first: String, second: String) throws {
        var copy = try synced(["a", "b"])
        for _ in 0..<2 {
            copy.apply(try call(first).deleted())
            #expect(calls(in: copy) == [second])
        }
        copy.apply(try call(second).deleted())
        #expect(calls(in: copy) == [])
    }

    @Test func `the copy of a server with one of them mistakes the other for it, as the server does`() throws {
        var copy = try synced(["a"])
        copy.apply(try call("b").created())
        #expect(calls(in: copy) == ["a"])
        copy.apply(try call("b").deleted())
        #expect(calls(in: copy) == [])
    }
}
