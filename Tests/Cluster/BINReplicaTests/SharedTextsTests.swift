import BINMessages
import BINWire
import TestSupport
import Testing

@testable import BINReplica

@Suite struct SharedTextsTests {
    private let now: UInt64 = 1_700_000_000

    private func contact(_ number: Int, userAgent: String, cseq: Int32 = 1) -> TestContact {
        var contact = TestContact()
        (contact.aor, contact.userAgent, contact.cseq, contact.expires) = ("user\(number)", userAgent, cseq, 0)
        contact.socket = "udp:\(userAgent)"
        return contact
    }

    @Test(arguments: [false, true]) func `phones store their model and their socket once`(isStrict: Bool) throws {
        let sizes = try ["a", String(repeating: "a", count: 120)].map { name in
            var replica = replica(newest) { $0.hasStrictContacts = isStrict }
            for number in 0..<300 { replica.apply(try contact(number, userAgent: name).insert(newest), at: now) }
            return replica.contacts.arena.usedBytes
        }
        #expect(sizes[1] <= sizes[0] && sizes[0] > 300 * ContactField.texts)
    }

    @Test(arguments: [false, true])
    func `each contact keeps its own User-Agent and socket, also in an earlier snapshot`(isStrict: Bool) throws {
        var random = SeededRandom.printed()
        var (replica, expected) = (replica(newest) { $0.hasStrictContacts = isStrict }, [String: String]())
        var snapshot = (replica.contacts, expected)
        for step in 1...Int32(1500) {
            let name = String(repeating: "x", count: .random(in: 0...140, using: &random)) + "\(step % 700)"
            let contact = contact(.random(in: 0..<200, using: &random), userAgent: name, cseq: step)
            let isRemoved = step % 9 == 0
            replica.apply(try isRemoved ? contact.delete(newest) : contact.update(newest), at: now)
            expected[contact.aor] = isRemoved ? nil : name
            if step == 500 { snapshot = (replica.contacts, expected) }
        }
        for (store, names) in [snapshot, (replica.contacts, expected)] {
            let found = store.registered(at: now).compactMap(store.copy).map { contact in
                #expect(contact.socket == "udp:\(contact.userAgent)")
                return (contact.aor.name, contact.userAgent)
            }
            #expect(Dictionary(uniqueKeysWithValues: found) == names && names.count > 100)
        }
    }

    @Test func `the memory stays limited if each phone has another name`() {
        var texts = SharedTexts()
        for number in 0..<20_000 {
            let text = Array("Desk phone with the address \(number)".utf8)
            let found = texts.share(text.span.bytes)
            #expect(found == 0 || SharedTexts.text(found, in: texts.blocks).array == text)
        }
        #expect((400_000..<600_000).contains(texts.bytes))
    }
}
