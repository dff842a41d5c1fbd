import BINMessages
import BINWire
import TestSupport
import Testing

@testable import BINReplica

@Suite struct RecordHashesTests {
    private let start: UInt64 = 1_700_000_000

    private func packet(at now: UInt64, _ random: inout SeededRandom) throws -> TestPacket {
        var contact = TestContact()
        contact.aor = ["alice", "bob", "zoë"].randomElement(using: &random) ?? ""
        contact.uri = "sip:a@192.0.2.\(Int.random(in: 1...3, using: &random))"
        contact.callID = ["c1", "c2", "c3"].randomElement(using: &random) ?? ""
        contact.cseq = Int32(now - start) + Int32.random(in: 1...4, using: &random)
        contact.expires =
            Int.random(in: 0..<9, using: &random) == 0 ? 0 : now + UInt64.random(in: 0...20, using: &random)
        contact.userAgent = String(repeating: "a", count: Int.random(in: 0...80, using: &random))
        contact.received = "sip:192.0.2.9:\(Int.random(in: 1...3, using: &random))"
        contact.matchMode = Int32.random(in: -1...1, using: &random)
        switch Int.random(in: 0..<12, using: &random) {
        case 0: return try contact.deleteAoR(newest)
        case 1, 2: return try contact.delete(newest)
        case 3...6: return try contact.update(newest)
        default: return try contact.insert(newest)
        }
    }

    @Test(arguments: [false, true], [newest, Release(2, 4, 11)])
    func `kept hashes are those of the valid contacts after each change`(isStrict: Bool, release: Release) throws {
        var random = SeededRandom.printed()
        var replica = replica(release) {
            ($0.keepsHashes, $0.hasStrictContacts, $0.refusesOtherVersions) = (true, isStrict, false)
        }
        var most = 0
        for now in start..<start + 150 {
            for _ in 0..<3 { replica.apply(try packet(at: now, &random), at: now) }
            if now % 7 == 0 { _ = replica.advance(to: now) }
            let store = replica.contacts
            let names = Dictionary(
                store.registered(at: now).compactMap(store.copy).map {
                    (TextsHash(ClusterRecord.contact($0).id.parts).value, $0.aor.name)
                }, uniquingKeysWith: { first, _ in first })
            var listed: [UInt64] = []
            store.forEachAddress(from: 0, containing: nil, at: now) { position, _ in
                listed.append(position)
                return true
            }
            try #require(listed == Set(names.values).map { TextsHash(["location", $0]).value }.sorted())
            for (position, next) in zip(listed, listed.dropFirst()) {
                store.forEachAddress(from: position + 1, containing: nil, at: now) { found, _ in
                    #expect(found == next)
                    return false
                }
            }
            let items = store.hashes.items(in: 0 ... .max, at: now)
            try #require(items.map(\.hash) == names.keys.sorted())
            #expect(items.allSatisfy { store.name(of: $0) == names[$0.hash] })
            var unkept = store
            unkept.keptHashes = nil
            let routes = unkept.hashes.items(in: 0 ... .max, at: now).map(\.route).reduce(0, &+)
            let total = RecordHashes.Total(sum: names.keys.reduce(0, &+), count: names.count, routes: routes)
            #expect(store.hashes.total(at: now) == total)
            most = max(most, names.count)
        }
        #expect(most > 5)
    }

    @Test func `a hash counts once, and as long as one of its records does`() {
        var hashes = RecordHashes()
        let twins = [RecordHashes.Item(hash: 7, place: 1, expires: 10), .init(hash: 7, place: 2, expires: 20)]
        for item in twins + [.init(hash: 8, place: 3)] { hashes.insert(item) }
        #expect([9, 10, 19, 20].map { hashes.total(at: $0).sum } == [15, 15, 15, 8])
        #expect(hashes.total(in: 0...7, at: 0) == .init(sum: 7, count: 1))
        hashes.remove(twins[1])
        #expect([9, 10].map { hashes.total(at: $0).sum } == [15, 8])
        hashes.remove(twins[0])
        #expect(hashes.total(at: 0) == .init(sum: 8, count: 1))
    }

    @Test(arguments: [[3, 5], [5, 3]] as [[UInt32]])
    func `of the records with one hash, the lowest route counts`(routes: [UInt32]) {
        var hashes = RecordHashes()
        for route in routes {
            var item = RecordHashes.Item(hash: 7, place: route)
            item.route = UInt64(route)
            hashes.insert(item)
        }
        #expect(hashes.total(at: 0).routes == 3)
        hashes.remove(.init(hash: 7, place: 3))
        #expect(hashes.total(at: 0).routes == 5)
    }

    @Test func `bytes that are not UTF-8 count as their replacement`() {
        var hash = TextsHash()
        let bytes: [UInt8] = [0x61, 0xFF]
        hash.append(bytes.span.bytes)
        #expect(hash.value == TextsHash(["a\u{FFFD}"]).value)
    }
}
