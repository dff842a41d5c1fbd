import BINMessages
import BINWire
import Testing

@testable import BINReplica

/// A follower finds the contact of a packet without being told the `matching_mode`.
@Suite struct MatchingTests {
    private var follower = Follower(release: newest, seed: 1)
    private var seconds: UInt64 = 0

    init() {
        follower.findMatchingUnlessStated()
        follower.advance(to: ReplicaTime(seconds: 1_700_000_000), uptime: .zero)
        follower.follow([.contact])
        follower.keep(.contact)
    }

    private mutating func receive(_ packet: TestPacket) {
        follower.receive(packet.bytes.span.bytes, packet.header, of: .contact, from: packet.sender)
    }

    private mutating func check(finding callIDs: [String]) {
        seconds += 30
        follower.advance(to: ReplicaTime(seconds: 1_700_000_000 + seconds), uptime: .seconds(seconds))
        follower.beginReading(.contact)
        for callID in callIDs {
            var contact = Contact(AddressOfRecord("alice"), uri: TestContact().uri, expires: 2_000_000_000)
            contact.callID = callID
            follower.read(listed: .contact(contact), from: 1, release: newest)
        }
        follower.endReading(.contact)
    }

    private var isDoubted: Bool { follower.doubt(about: AddressOfRecord("alice")) != nil }

    @Test mutating func `an update with another Call-ID replaces the contact`() throws {
        receive(try TestContact(callID: "a").insert(newest))
        receive(try TestContact(callID: "b").update(newest))
        #expect(follower.replica.contacts.count == 1 && !isDoubted)
    }

    @Test mutating func `a read with two contacts of one URI lets the copy keep such twins`() throws {
        receive(try TestContact(callID: "a").insert(newest))
        receive(try TestContact(callID: "b").insert(newest))
        #expect(isDoubted)
        check(finding: ["a", "b"])
        receive(try TestContact(callID: "c").insert(newest))
        #expect(follower.replica.contacts.count == 3 && !isDoubted)
    }

    @Test mutating func `after three reads without twins, the copy no longer checks a replaced contact`() throws {
        receive(try TestContact(callID: "0").insert(newest))
        for round in 1...4 {
            receive(try TestContact(callID: "\(round)").insert(newest))
            #expect(follower.replica.contacts.count == 1 && isDoubted == (round < 4))
            check(finding: ["\(round)"])
        }
    }

    @Test func `among many contacts, another spelling of a URI finds its contact`() throws {
        var copy = replica()
        for n in 0..<50 {
            copy.apply(try TestContact(uri: "sip:u\(n)@host.example;a=1;b=2", callID: "c\(n)").insert(newest))
        }
        for n in [0, 49] {
            copy.apply(
                try TestContact(uri: "SIP:%75\(n)@HOST.example;b=2;a=1", callID: "c\(n)", cseq: 2).delete(newest))
        }
        #expect(copy.contacts.count == 48)
    }
}
