import BINMessages
import BINReplica
import BINWire
import TestSupport
import Testing

/// A follower that reads the lists of a server.
@Suite struct ListTests {
    private var follower = Follower(release: newest, seed: 1)
    private let reader: Int

    init() {
        reader = follower.addReader(of: [.contact, .dialog])
        follower.advance(to: ReplicaTime(seconds: 1_700_000_000), uptime: .zero)
        for kind: ClusterRecord.Kind in [.contact, .dialog] { follower.keep(kind) }
        _ = changes()
    }

    private mutating func changes() -> [ClusterChange] {
        follower.takeAll(for: reader).flatMap { batch -> [ClusterChange] in
            switch batch {
            case .changes(let changes, _): return changes
            case .difference(var difference): return Array(AnyIterator { difference.next() }.joined())
            }
        }.filter { $0.record != nil }
    }

    private mutating func receive(_ packet: TestPacket) -> [ClusterChange] {
        follower.receive(packet.bytes.span.bytes, packet.header, of: nil, from: packet.sender)
        return changes()
    }

    private mutating func read(_ record: ClusterRecord) -> [ClusterChange] {
        follower.note(ClusterGap("test"), in: [record.kind])
        follower.beginReading(record.kind)
        let isKept = follower.read(listed: record, from: 1, release: newest)
        follower.endReading(record.kind)
        #expect(isKept && follower.gap(in: [record.kind]) == nil)
        return changes()
    }

    @Test(arguments: [(256, 16, 256), (32768, 16, 32768), (32768, 7, nil), (1, 40, nil)] as [(UInt32, Int, UInt32?)])
    mutating func `the order of enough dialogs shows the number of buckets`(size: UInt32, count: Int, found: UInt32?) {
        func bucket(_ callID: [UInt8]) -> UInt32 { KeyHash.hash(callID.span.bytes) & (size - 1) }
        follower.note(ClusterGap("test"), in: [.dialog])
        follower.beginReading(.dialog)
        for callID in (1...count).map({ Array("\($0 * 2_654_435_761)@host".utf8) }).sorted(by: {
            bucket($0) < bucket($1)
        }) {
            var state = DialogState()
            (state.callID, state.state) = (Text(0..<callID.count), 4)
            let dialog = Dialog(state, texts: callID, bucket: 0, variables: [], links: [], DialogListing())
            follower.read(listed: .dialog(dialog), from: 1, release: newest)
        }
        follower.endReading(.dialog)
        #expect(follower.dialogBuckets == found)
    }

    // MARK: Contacts

    /// Lets the follower see a registration, and returns the contact as a server lists it.
    private mutating func register() throws -> Contact {
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 1_700_003_600)
        (contact.id, contact.callID, contact.cseq) = (ContactID(7), "c", 1)
        var sent = contact
        (sent.socket, sent.lastModified, sent.sharingTag) = ("udp:phones", 1_700_000_000, "vip")
        var producer = try ReplicationProducer(for: newest, routing: Routing(cluster: 1, source: 2, destination: 1))
        let packet = try producer.insert(sent)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        follower.receive(packet.span.bytes, header, of: .contact, from: 2)
        _ = changes()
        (contact.socket, contact.expires) = ("udp:192.0.2.9:5060", contact.expires - 1)
        return contact
    }

    @Test mutating func `a list of the same contact changes nothing`() throws {
        let listed = try register()
        let changes = read(.contact(listed))
        #expect(changes == [])
    }

    @Test mutating func `a listed contact gets the fields that an earlier run has stored`() throws {
        let listed = try register()
        let contacts = follower.replica.contacts
        let stored = contacts.registered(at: 0).compactMap(contacts.exactCopy).map(ClusterRecord.contact)
        self = ListTests()
        let first = read(.contact(listed))
        follower.complete(.contact, by: stored)
        let second = changes()
        #expect(first == [.added(.contact(listed))])
        #expect(second.compactMap(\.record) == stored)
        #expect(follower.gap(in: [.contact]) == nil)
    }

    private mutating func sync(_ contact: Contact) throws {
        var producer = try ReplicationProducer(for: newest, routing: Routing(cluster: 1, source: 1, destination: 9))
        let packet = try producer.insert(contact)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        follower.note(ClusterGap("test"), in: [.contact])
        follower.beginReading(.contact)
        follower.read(packet.span.bytes, header, of: .contact, from: 1)
        follower.endReading(.contact)
    }

    private var stored: [Contact] {
        follower.replica.contacts.registered(at: 0).compactMap(follower.replica.contacts.exactCopy)
    }

    @Test(arguments: [("", "c", "udp:phones"), ("udp:other", "c", "udp:other"), ("", "another call", "")])
    mutating func `a sync without a socket keeps the known one`(sent: String, callID: String, kept: String) throws {
        _ = try register()
        var contact = try #require(stored.first)
        (contact.socket, contact.callID) = (sent, callID)
        try sync(contact)
        contact.socket = kept
        #expect(stored == [contact])
    }

    @Test mutating func `a synced contact gets its socket from an earlier run`() throws {
        _ = try register()
        let earlier = stored
        var contact = try #require(earlier.first)
        contact.socket = ""
        self = ListTests()
        try sync(contact)
        _ = changes()
        follower.complete(.contact, by: earlier.map(ClusterRecord.contact))
        let later = changes()
        #expect(later == earlier.map { .updated(.contact($0)) })
    }

    @Test mutating func `a stored contact that the list lacks stays away`() throws {
        var listed = try register()
        let stored = listed
        self = ListTests()
        listed.uri = "sip:alice@192.0.2.2"
        _ = read(.contact(listed))
        follower.complete(.contact, by: [.contact(stored)])
        let later = changes()
        #expect(later == [])
    }

    @Test mutating func `a contact that was refreshed unseen keeps its tag, but not its former time`() throws {
        var listed = try register()
        listed.cseq = 2
        let changes = read(.contact(listed))
        listed.sharingTag = "vip"
        #expect(changes == [.updated(.contact(listed))])
    }

    @Test mutating func `listed key-values and names of flags count`() throws {
        var listed = try register()
        (listed.sharingTag, listed.branchFlags.names) = ("other", ["NAT"])
        let changes = read(.contact(listed))
        (listed.socket, listed.lastModified, listed.expires) = ("udp:phones", 1_700_000_000, listed.expires + 1)
        #expect(changes == [.updated(.contact(listed))])
    }

    // MARK: Dialogs

    private let call = DialogTests.Call(variables: #"a#1#C:\\new|b#2#5|"#, profiles: "tenant/b#1#acme|")

    private func packet<M: Message>(_ message: M, _ content: WritableKeyPath<M, DialogState>) throws -> TestPacket {
        var (message, arena, state) = (message, Arena(), DialogState())
        call.fill(&state, &arena)
        (state.caller.socket, state.mangledToURI) = (arena.text("udp:phones"), arena.text("sip:hidden"))
        (state.flags, state.userFlags, state.moduleFlags, state.optionsPingInterval) = (0x22, 4, 1, 30)
        state.callee.generatedCSeq = 9
        message[keyPath: content] = state
        return try TestPacket(message, arena, from: 2, release: newest)
    }

    private func listed(variables: [DialogText.Record]?, isUndecided: Bool = false) -> ClusterRecord {
        var (state, arena, listing) = (DialogState(), Arena(), DialogListing())
        call.fill(&state, &arena)
        (state.variables, state.profiles, state.timeout) = (Text(), Text(), state.timeout + 1)
        (listing.hasContext, listing.isUndecided) = (variables != nil, isUndecided)
        if isUndecided {
            listing.branches = [state.toTag, arena.text("other")].map {
                DialogListing.Branch(tag: $0, leg: state.callee)
            }
            state.toTag = Text()
        }
        let links = variables == nil ? [] : [ProfileLink(profile: "tenant", suffix: "", value: "acme")]
        return .dialog(Dialog(state, texts: arena.bytes, bucket: 1, variables: variables ?? [], links: links, listing))
    }

    @Test(arguments: [false, true])
    mutating func `a list without contexts changes no known call`(isUndecided: Bool) throws {
        _ = receive(try packet(DialogCreated(), \.content))
        let changes = read(listed(variables: nil, isUndecided: isUndecided))
        #expect(changes == [])
    }

    @Test mutating func `a list with contexts adds and removes variables, and keeps their exact bytes`() throws {
        _ = receive(try packet(DialogCreated(), \.content))
        let path = DialogText.Record(name: [97], value: ListedValue.value(of: Array(#"C:\new"#.utf8)))
        let changes = read(listed(variables: [path, DialogText.Record(name: [99], value: [49])]))
        guard case .updated(.dialog(let dialog))? = changes.first else { throw WireError(.valueOutOfRange, at: 0) }
        #expect(dialog.variables.map(\.value) == [Array(#"C:\new"#.utf8), [49]])
        #expect(dialog.links.map(\.suffix) == ["/b"] && dialog.state.userFlags == 4)
    }

    @Test(arguments: [false, true])
    mutating func `the next packet completes a listed call`(isUndecided: Bool) throws {
        let before = read(listed(variables: nil, isUndecided: isUndecided)).compactMap(\.record)
        let update = try packet(DialogUpdated(), \.content)
        var expected = replica()
        expected.apply(update)
        let whole = expected.dialogs.handles.compactMap(expected.dialogs.dialog).map(ClusterRecord.dialog)
        let changes = receive(update)
        #expect(
            changes
                == (isUndecided ? before.map { .removed($0) } + whole.map { .added($0) } : whole.map { .updated($0) }))
    }

    @Test func `each byte of a variable survives its list`() {
        let value = Array(UInt8.min ... .max)
        #expect(ListedValue.value(of: ListedValue.text(of: value)) == value)
        #expect(ListedValue.value(of: Array(#"\x41\xFF\x0\"#.utf8)) == Array(#"\x41\xFF\x0\"#.utf8))
    }
}
