#if SQLite && Redis
    import BINAnalysis
    import BINFormats
    import BINMessages
    import BINReplica
    import BINWire
    import Foundation
    import ManagementProtocol
    import OpenSIPSBIN
    import Testing

    @testable import BINStore

    /// Fills each field that the packets of a contact and a call declare, and names the fields that a form loses.
    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct DeclaredFieldTests {
        enum Form: CaseIterable { case replica, frame, codable, sqlite, redis }

        /// The releases whose contacts differ.
        static let releases = [Release(3, 4, 0), .newest, latest]
        private static let latest = Release.known[Release.known.count - 1]
        private static let now: UInt64 = 1_600_000_000

        private func contact(_ release: Release, _ strategy: Filler.Strategy = .full) throws -> Contact {
            var (insert, filler) = (ContactInsert(), Filler(strategy, seed: 7))
            try insert.fields(&filler, in: try #require(ReplicationLayouts(release).contact))
            insert.record.match = ContactMatch()
            var contact = Contact(insert.record, filler.arena, hasID: true, isPlain: false)
            // Stores take the name of a table, and servers compute the id from the names.
            contact.aor.domain = "location"
            // A comparison ignores the first flag, which each server sets itself.
            contact.flags = ContactFlags(rawValue: contact.flags.rawValue << 1)
            contact.id = nil
            contact.id = contact.sentID
            return contact
        }

        private func dialog() throws -> Dialog {
            // The order of variables has no meaning, and some forms sort them.
            var (state, filler) = (
                DialogState(), Filler(.full, choices: ["vars": .text(Array("a#1#text|b#2#-5|".utf8))])
            )
            try state.fields(&filler, in: try #require(DialogLayout.allCases.last))
            state.state = Dialog.Stage.acknowledged.rawValue
            let callID = Array(filler.arena.bytes[state.callID.range])
            return Dialog(state, texts: filler.arena.bytes, id: DialogIDs.id(9, callID: callID, buckets: 4096))
        }

        private func printed(_ record: ClusterRecord) throws -> [String: JSONValue] {
            let listed: ListedRecord? =
                switch record {
                case .contact(let contact): ListedRecord(contact, node: nil)
                case .dialog(let dialog): ListedRecord(dialog, node: nil)
                default: nil
                }
            guard case .object(let members) = try JSONParser.parse(Array(try #require(listed).storedText.utf8)) else {
                return [:]
            }
            return Dictionary(members.map { ($0.name, $0.value) }) { first, _ in first }
        }

        private func lost(from original: ClusterRecord, in copy: ClusterRecord?) throws -> [String] {
            let kept = try printed(try #require(copy))
            return try printed(original).filter { kept[$0] != $1 }.keys.sorted()
        }

        private func pass(_ record: ClusterRecord, through form: Form) async throws -> ClusterRecord? {
            switch (form, record) {
            case (.replica, _):
                var copy = ExactCopy(release: nil)
                copy.insert(record)
                let (contacts, dialogs) = (copy.replica.contacts, copy.replica.dialogs)
                return contacts.registered(at: 0).compactMap(contacts.copy).first.map { .contact($0) }
                    ?? dialogs.handles.compactMap(dialogs.dialog).first.map { .dialog($0) }
            case (.frame, _): return ChangeFrame.records(in: ChangeFrame.bytes(of: [record]))?.first
            case (.codable, .contact(let contact)):
                return .contact(try JSONDecoder().decode(Contact.self, from: JSONEncoder().encode(contact)))
            case (.codable, .dialog(let dialog)):
                return .dialog(try JSONDecoder().decode(Dialog.self, from: JSONEncoder().encode(dialog)))
            case (_, .contact(let contact)): return try await store(.contact(serial: 1, contact), .contacts, in: form)
            case (_, .dialog(let dialog)): return try await store(.dialog(serial: 1, dialog), .dialogs, in: form)
            default: return nil
            }
        }

        private func store(_ change: RecordChange, _ kind: RecordKind, in form: Form) async throws -> ClusterRecord? {
            let file = TemporaryFile()
            let servers = try await RedisServers(form == .redis ? 1 : 0, cluster: false)
            let store: any MirrorStore =
                form == .redis
                ? try RedisStore(servers.location, name: "1-9") : try SQLiteStore(path: file.path, .writing)
            try await store.claim(cluster: 1)
            try await store.write([change])
            let record = try await store.recoverable(kind, at: Self.now).records.first
            _ = consume file
            withExtendedLifetime(servers) {}
            return record
        }

        @Test(arguments: releases) func `each declared field of a contact is printed with a value`(release: Release)
            throws
        {
            let insert = Catalogue.declared.candidates.first {
                $0.kind == .contactInsert && $0.releases.contains(release)
            }
            let declared = try #require(insert).fields.map(\.name).filter { !$0.hasPrefix("match") }
            let (full, empty) = (
                try printed(.contact(contact(release))), try printed(.contact(contact(release, .empty)))
            )
            #expect(declared.filter { full[$0] == nil || full[$0] == empty[$0] } == ["domain"])
        }

        @Test(arguments: Form.allCases, releases)
        func `each form keeps all fields of a contact`(form: Form, release: Release) async throws {
            let record = ClusterRecord.contact(try contact(release))
            let lost = try await lost(from: record, in: pass(record, through: form))
            #expect(lost == [])
        }

        @Test(arguments: releases) func `packets and syncs carry all fields of a contact`(release: Release) throws {
            var original = try contact(release)
            (original.flags, original.q, original.matching) = ([], 500, .uriAndCallID)
            let routing = Routing(cluster: 1, source: 1, destination: 2)
            var producer = try ReplicationProducer(for: release, routing: routing)
            var sync = try ContactSyncProducer(for: release, routing: routing)
            var packets = [try producer.insert(original), try producer.update(original)]
            try sync.add(original) { packets.append($0.array) }
            try sync.end { packets.append($0.array) }
            for packet in packets.dropLast() {
                let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
                var consumer = ReplicationConsumer(release: release)
                var received: ClusterRecord?
                switch try consumer.events(of: packet.span.bytes, header).last?.change {
                case .contactInserted(let contact), .contactUpdated(let contact), .contactSynced(let contact):
                    received = .contact(contact)
                default: break
                }
                #expect(try lost(from: .contact(original), in: received) == [])

                var copy = ExactCopy(release: release)
                copy.apply(packet.span.bytes, header, from: 1)
                let contacts = copy.replica.contacts
                let stored = contacts.registered(at: 0).compactMap(contacts.copy).first
                #expect(try lost(from: .contact(original), in: stored.map { .contact($0) }) == [])
            }
        }

        @Test func `a record has a place for each text of a contact`() {
            var (record, count) = (ContactRecord(), 0)
            record.forEachText { _, _ in count += 1 }
            #expect(count == 2 + ContactRecord.OwnTexts.count)
        }

        @Test(arguments: releases) func `programs can publish all fields that they receive`(release: Release) throws {
            let original = try contact(release)
            let json = try JSONParser.parse(Array(ListedRecord(original, node: nil).object.text.utf8))
            #expect(try lost(from: .contact(original), in: .contact(Contact(json: json))) == [])
        }

        @Test func `a comparison notices a difference in each field of a contact`() throws {
            let original = try contact(Self.latest)
            let (own, other) = (try printed(.contact(original)), try printed(.contact(contact(Self.latest, .empty))))
            let unnoticed = try own.keys.filter { name in
                guard !["domain", "aor", "contact"].contains(name) else { return false }
                let members = own.map { (name: $0, value: $0 == name ? other[name] ?? .null : $1) }
                return ContactComparison([original], [try Contact(json: .object(members))]).differences.isEmpty
            }
            #expect(unnoticed == [])
        }

        @Test func `each declared field of a call is printed with a value`() throws {
            var (state, lister) = (DialogState(), FieldLister(source: []))
            try state.fields(&lister, in: try #require(DialogLayout.allCases.last))
            let full = try printed(.dialog(dialog()))
            let empty = try printed(.dialog(Dialog(DialogState(), texts: [], id: 0)))
            #expect(lister.nodes.map(\.name.description).filter { full[$0] == nil || full[$0] == empty[$0] } == [])
        }

        @Test(arguments: Form.allCases) func `each form keeps all fields of a call`(form: Form) async throws {
            let record = ClusterRecord.dialog(try dialog())
            // The table `dialog` of OpenSIPS has no columns for these.
            let withoutColumn = [
                "calleeAdvertisedContact", "calleeSdpAsReceived", "calleeSdpAsSent", "callerAdvertisedContact",
                "callerSdpAsReceived", "callerSdpAsSent", "optionsPingInterval", "reInvitePingInterval",
            ]
            let lost = try await lost(from: record, in: pass(record, through: form))
            #expect(lost == (form == .sqlite ? withoutColumn : []))
        }
    }
#endif
