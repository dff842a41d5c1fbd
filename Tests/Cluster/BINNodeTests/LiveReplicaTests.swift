import BINCluster
import BINMessages
import BINNode
import BINReplica
import BINSources
import BINWire
import Synchronization
import TestSupport
import Testing

/// A replica that one node serves and another node copies.
@Suite struct LiveReplicaTests {
    private static let contacts = 600

    private func contact(_ number: Int) -> Contact {
        var contact = Contact(
            AddressOfRecord("user\(number / 2)"), uri: "sip:user\(number)@192.0.2.1:5060", expires: 2_000_000_000)
        contact.callID = "call-\(number)"
        contact.cseq = Int32(number)
        contact.userAgent = "agent"
        contact.lastModified = 1_700_000_000
        return contact
    }

    private func apply(_ packet: [UInt8], to replica: LiveReplica, _ release: Release) throws {
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        replica.change { kept in
            var changes = ReplicaChanges()
            kept.apply(packet.span.bytes, header, from: 1, release: release, at: replica.now, into: &changes)
        }
    }

    /// Returns a replica with contacts, and two dialogs with variables and profiles.
    private func filled(_ release: Release) throws -> LiveReplica {
        let replica = LiveReplica(ReplicaConfiguration(release: release, seed: 1))
        var producer = try ReplicationProducer(for: release, routing: Routing(cluster: 1, source: 1, destination: 2))
        for number in 0..<Self.contacts {
            if number.isMultiple(of: 2) {
                try apply(try producer.insert(AoRRecord(contact(number).aor, label: 7)), to: replica, release)
            }
            try apply(try producer.insert(contact(number)), to: replica, release)
        }
        for number in Int32(1)...2 { try apply(try dialog(number, release), to: replica, release) }
        return replica
    }

    private func dialog(_ number: Int32, _ release: Release) throws -> [UInt8] {
        let layout = try #require(DialogLayout.allCases.first { $0.releases.contains(release) })
        var texts = Arena()
        let isTyped = release >= Release(3, 4, 0)
        var created = DialogCreated()
        created.content.callID = texts.text("dialog-\(number)")
        created.content.fromTag = texts.text("from")
        created.content.toTag = texts.text("to")
        created.content.fromURI = texts.text("sip:alice@example.org")
        created.content.hashID = number
        created.content.state = 4
        created.content.caller.socket = texts.text("udp:192.0.2.9:5060")
        created.content.callee.socket = texts.text("udp:192.0.2.9:5060")
        created.content.variables = texts.text(isTyped ? #"k#1#a\|b|n#2#5|"# : #"k#a\|b|"#)
        created.content.profiles = texts.text(isTyped ? "caller/b#1#alice|" : "caller/b#alice|")
        created.content.timeout = 2_000_000_000
        return try packet(created, in: layout, from: texts.bytes)
    }

    private func listed(_ replica: borrowing Replica) -> [String] {
        var lines: [String] = []
        let contacts = replica.contacts
        contacts.forEachAoR { aor in
            for handle in contacts.contacts(of: aor) {
                guard var contact = contacts.copy(of: handle) else { continue }
                // Receivers since 3.4.10 assign contact IDs themselves (UL-37).
                contact.id = nil
                lines.append("\(contact)")
            }
        }
        for handle in replica.dialogs.handles {
            guard let dialog = replica.dialogs.dialog(handle) else { continue }
            let variables = dialog.variables.map {
                "\(String(decoding: $0.name, as: UTF8.self)) \($0.type) \($0.value)"
            }
            lines.append(
                "\(dialog.callID) \(dialog.text(\.fromURI)) \(dialog.state.timeout) \(variables) \(dialog.links)")
        }
        return lines.sorted()
    }

    @Test(arguments: ["2.4.2", "2.4.11", "3.0.5", "3.1.17", "3.2.19", "3.4.18", "3.6.8", "4.0.1"])
    func `an empty node receives all contacts and dialogs, and later changes`(release: String) async throws {
        let cluster = try Cluster(release)
        let kept = try filled(cluster.release)
        let fresh = LiveReplica(ReplicaConfiguration(release: cluster.release, seed: 2))
        func wants(_ member: inout MemberConfiguration, serves: Bool) {
            for subject in ReplicaChunks.Subject.allCases {
                var capability = CapabilityConfiguration(WireName(subject.capability))
                capability.isAnnounced = true
                capability.syncsAtStart = true
                capability.servesSync = serves
                member.capabilities.append(capability)
            }
            member.isSeed = serves
            member.timing.seedFallback = .milliseconds(100)
            // On a busy machine, applying the data without optimisation takes longer than the normal timeout.
            member.timing.pingTimeout = busyLimit
        }
        let donor = try cluster.node(1, knows: [2], handlers: kept.handlers) { wants(&$0, serves: true) }
        let node = try cluster.node(2, knows: [1], handlers: fresh.handlers) { wants(&$0, serves: false) }
        try await running([donor, node]) {
            let isSynced = await happens {
                await node.snapshot.capabilities.allSatisfy(\.isSynced)
                    && fresh.read { $0.contacts.count == Self.contacts && $0.dialogs.count == 2 }
            }
            let counts = fresh.read { "\($0.contacts.count) contacts, \($0.dialogs.count) dialogs" }
            let state = await node.snapshot
            #expect(isSynced, "\(counts), \(state)")
            let differences = Set(fresh.read { listed($0) }).symmetricDifference(kept.read { listed($0) })
            #expect(differences.sorted().prefix(2) == [])
            var producer = try ReplicationProducer(
                for: cluster.release, routing: Routing(cluster: 1, source: 1, destination: 2))
            let late = contact(Self.contacts + 1)
            let packet = try producer.insert(late)
            try await donor.waitUntilUp(2, busyLimit)
            try await donor.send(try Routing.removed(from: packet), to: 2)
            #expect(await happens { fresh.read { $0.contacts.contacts(callID: late.callID).count == 1 } })
        }
    }

    @Test func `a session gets all data each time, even if its ID was just in use`() async throws {
        let cluster = try Cluster()
        let donor = try cluster.node(1, knows: [], handlers: try filled(cluster.release).handlers) {
            $0.capabilities = [CapabilityConfiguration("usrloc-contact-repl")]
            $0.capabilities[0].isAnnounced = true
            $0.capabilities[0].servesSync = true
        }
        var configuration = cluster.configuration(9, knows: [1])
        configuration.member.capabilities = []
        var options = MemberSource.Options()
        (options.kinds, options.isBrief, options.timeout) = ([.contact], true, busyLimit)
        (options.duties, options.release) = ([.routes, .settings], cluster.release)
        try await running([donor]) { [configuration, options] in
            for _ in 0..<10 {
                let source = try MemberSource(configuration, options)
                let copy = try await source.run { try await source.copy(RecordQuestion(.contact), of: SourceNode(1)) }
                #expect(copy.replica.contacts.count == Self.contacts)
            }
        }
    }

    @Test func `contacts are restored only over direct links, and other nodes are reported`() async throws {
        let cluster = try Cluster()
        let replica = LiveReplica(ReplicaConfiguration(release: cluster.release, seed: 1))
        var configuration = cluster.configuration(1, knows: [2]) { $0.nodes.append(cluster.misplaced(3)) }
        configuration.sendsDirectly = true
        configuration.confirmationTimeout = .seconds(8)
        let one = try ClusterNode(configuration, handlers: replica.handlers)
        let two = try cluster.node(2, knows: [1, 3])
        let three = try cluster.node(3, knows: [2]) { $0.nodes.append(cluster.misplaced(1)) }
        try await running([one, two, three]) {
            try await one.waitUntilUp(3, busyLimit)
            let restored = await one.restore((0..<20).map { .contact(contact($0)) }, on: [2, 3]) { _ in
                [cluster.release]
            }
            #expect(restored.refused == 0)
            #expect(restored.nodes == 1)
            #expect(restored.failures == [3: .notLinked(3)])
        }
    }

    @Test func `contacts are also restored on a node that starts late, with their ids`() async throws {
        let cluster = try Cluster()
        let contacts = (0..<20).map { number in
            var contact = contact(number)
            contact.id = ContactID(aor: contact.aor.name, recordLabel: 5, contactLabel: UInt16(100 - number))
            return contact
        }
        let (replica, late) = (
            LiveReplica(ReplicaConfiguration(release: cluster.release, seed: 1)),
            LiveReplica(ReplicaConfiguration(release: cluster.release, seed: 2))
        )
        let one = try cluster.node(1, knows: [2, 3], handlers: replica.handlers)
        let two = try cluster.node(2, knows: [1])
        let three = try cluster.node(3, knows: [1], handlers: late.handlers)
        try await running([one, two]) {
            try await one.waitUntilUp(2, busyLimit)
            let missing = replica.snapshot().contacts.missing(contacts).map(ClusterRecord.contact)
            let restoring = Task {
                await one.restore(missing, on: [2, 3]) { _ in [cluster.release] }
            }
            try await Task.sleep(for: .milliseconds(500))
            try await running([three]) {
                #expect(await restoring.value.nodes == 2)
                #expect(await happens { late.read { $0.contacts.count } == 20 })
            }
            let restored = late.snapshot().contacts
            for contact in contacts {
                #expect(restored.contacts(uri: contact.uri).map { restored.copy(of: $0)?.id } == [contact.id])
            }
        }
    }

    @Test func `an expired contact is removed, and the observer is notified`() async throws {
        let release = Release(4, 0, 1)
        let expired = Tally()
        let replica = LiveReplica(ReplicaConfiguration(release: release, seed: 1)) { _, changes in
            expired.add(changes.changes.count { $0.action == .expired })
        }
        var producer = try ReplicationProducer(for: release, routing: Routing(cluster: 1, source: 1, destination: 2))
        var old = contact(1)
        old.expires = replica.now.seconds + 1
        try apply(try producer.insert(old), to: replica, release)
        #expect(replica.read { $0.contacts.count } == 1)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await replica.run() }
            #expect(await happens { expired.value > 0 })
            group.cancelAll()
        }
        #expect(replica.snapshot().contacts.count == 0)
    }
}

private final class Tally: Sendable {
    private let state = Mutex(0)

    var value: Int { state.withLock { $0 } }

    func add(_ count: Int) { state.withLock { $0 += count } }
}
