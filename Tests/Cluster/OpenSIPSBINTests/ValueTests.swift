import Foundation
import OpenSIPSBIN
import TestSupport
import Testing

@Suite struct ValueTests {
    /// Compiles only if the import hides neither `Decoder`, `Encoder` nor `Pipe`.
    private struct Envelope: Codable, Equatable {
        var changes: [ClusterChange]
        var handle: FileHandle { Pipe().fileHandleForReading }

        init(_ changes: [ClusterChange]) { self.changes = changes }
        init(from decoder: any Decoder) throws { changes = try [ClusterChange](from: decoder) }
        func encode(to encoder: any Encoder) throws { try changes.encode(to: encoder) }
    }

    private func expectRoundTrip(_ changes: [ClusterChange]) throws {
        let decoded = try JSONDecoder().decode(Envelope.self, from: JSONEncoder().encode(Envelope(changes)))
        #expect(decoded.changes == changes && Set(decoded.changes) == Set(changes))
    }

    @Test(
        arguments: ["2.3", "3.1", "4.0.1"],
        [("usrloc", ClusterRecord.Kind.contact), ("dialog", .dialog), ("dialog", .profile), ("ratelimit", .pipe)])
    func `the changes of a capture fit together, and survive JSON`(
        release: String, scenario: (String, ClusterRecord.Kind)
    ) async throws {
        var (changes, copy) = ([ClusterChange](), [ClusterRecord.ID: ClusterRecord]())
        for try await change in Cluster.changes(
            inCapture: Repository.path("Tests/Corpus/captures/\(release)/\(scenario.0).pcap"), of: [scenario.1])
        {
            if let record = change.record { #expect((copy[record.id] == nil) == (change == .added(record))) }
            change.apply(to: &copy)
            changes.append(change)
        }
        #expect(changes.count > 2 && changes[0].description.hasPrefix("stale"))
        #expect(changes.dropFirst().allSatisfy { $0.record?.kind == scenario.1 })
        try expectRoundTrip(changes + [.current])
    }

    @Test func `counts by node are an object in JSON, and the former list is read`() throws {
        let count = ProfileRecord(profile: "tenant", value: "acme", total: 2, nodes: [1: 2], time: .init(seconds: 0))
        let text = String(decoding: try JSONEncoder().encode(count), as: UTF8.self)
        #expect(text.contains(#""nodes":{"1":2}"#) && "\(count)" == "tenant acme: 2")
        for text in [text, text.replacing(#"{"1":2}"#, with: "[1,2]")] {
            #expect(try JSONDecoder().decode(ProfileRecord.self, from: Data(text.utf8)) == count)
        }
    }

    @Test func `a file that is not a capture is an error`() async {
        await #expect(throws: ClusterError.self) { for try await _ in Cluster.changes(inCapture: #filePath) {} }
    }

    @Test func `bytes that are not UTF-8 survive publishing, a sync and JSON`() async throws {
        let name = String(binBytes: [0x4A, 0xF6, 0x72, 0x67, 0x1B])
        var contact = Contact(aor: name, uri: "sip:192.0.2.1", expiresIn: nil)
        (contact.userAgent, contact.keyValues) = (name, ["k": .string(name)])
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { try await $0.publish(contact) }
            let found = try #require(
                await servers.join(as: 10, options: patient) { try await $0.contacts(of: name).first })
            #expect(found.userAgent.binBytes == [0x4A, 0xF6, 0x72, 0x67, 0x1B] && found.keyValues == contact.keyValues)
            #expect("\(ClusterRecord.contact(found))" == #"contact J\xf6rg\x1b at sip:192.0.2.1"#)
            try expectRoundTrip([.added(.contact(found))])
        }
    }

    @Test(
        arguments: [
            [0xFF], [0xC3], [0xC3, 0xA4, 0x80], [0xF4, 0x8F, 0xBA, 0x80], [0xED, 0xA0, 0x80], [0, 0xE2, 0x82],
        ] as [[UInt8]])
    func `a string keeps any bytes`(bytes: [UInt8]) { #expect(String(binBytes: bytes).binBytes == bytes) }
}
