package import BINMessages
package import BINReplica
import BINWire

/// A server for simulations: a ``Replica`` that also makes changes of its own.
package struct ModelServer {
    private(set) var replica = Self.empty
    private let routing: Routing
    /// The highest number of a dialog. All dialogs have one bucket, so a split gives two of them the same number.
    private var lastNumber: Int32 = 0

    /// Nil after a change. Most repairs change nothing, and listing the records for each would take a fifth of the time.
    private var listed: Records?

    typealias Records = (contacts: [Contact], dialogs: [Dialog])

    package static let release = Release(3, 6, 8)

    private static var empty: Replica {
        var configuration = ReplicaConfiguration(release: release, seed: 1)
        configuration.dialogBuckets = 1
        return Replica(configuration)
    }

    package init(_ node: Int32) { routing = Routing(cluster: 1, source: node, destination: 99) }

    package var contacts: [Contact] {
        var all: [Contact] = []
        replica.contacts.forEachAoR { all += replica.contacts.values(of: $0) }
        return all
    }

    package var dialogs: [Dialog] { replica.dialogs.handles.compactMap(replica.dialogs.dialog) }

    /// Applies packets, and returns the records before and after; nil if they have changed nothing.
    mutating func apply(watching packets: [[UInt8]]) -> (before: Records, after: Records)? {
        let before = listed ?? (contacts, dialogs)
        listed = before
        for packet in packets { apply(packet) }
        guard listed == nil else { return nil }
        let after = (contacts, dialogs)
        listed = after
        return (before, after)
    }

    package mutating func apply(_ packet: [UInt8]) {
        let count = replica.dialogs.count
        store(packet)
        guard replica.dialogs.count != count else { return }
        lastNumber = max(lastNumber, dialogs.map(\.state.hashID).max() ?? 0)
        // A replica finds only one dialog by an id. After its end, a server finds the other one.
        for dialog in dialogs where replica.dialogs.dialog(id: dialog.id) == nil {
            for ends in [true, false] { store(self.packet(of: dialog.state, dialog.texts, ends: ends, in: .jTyped)) }
        }
    }

    private mutating func store(_ packet: [UInt8]) {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
        var changes = ReplicaChanges()
        replica.apply(
            packet.span.bytes, header, from: 1, release: Self.release, at: ReplicaTime(seconds: 0), into: &changes)
        if changes.changes.contains(where: { if case .ignored = $0.action { false } else { true } }) { listed = nil }
    }

    private func packets(_ body: (inout ReplicationProducer) throws -> [[UInt8]]) -> [[UInt8]] {
        guard var producer = try? ReplicationProducer(for: Self.release, routing: routing) else { return [] }
        return (try? body(&producer)) ?? []
    }

    private mutating func perform(_ packets: [[UInt8]]) -> [[UInt8]] {
        for packet in packets { apply(packet) }
        return packets
    }

    /// All records, as the packets that a sync amounts to.
    package var sync: [[UInt8]] {
        packets { producer in
            var all: [[UInt8]] = []
            for var contact in contacts {
                contact.matching = .uriAndCallID
                all.append(try producer.insert(contact))
            }
            for dialog in dialogs {
                var created = DialogCreated()
                created.content = dialog.state
                all.append(created.packet(in: .l, texts: dialog.texts, routing: routing) ?? [])
            }
            return all
        }
    }

    /// Returns the packets of the syncs that an agent gets, without their ends.
    package func syncPackets(withDialogs: Bool = true) -> [[UInt8]] {
        var packets: [[UInt8]] = []
        do throws(ProductionFailure) {
            var contents = try ChunkContents(for: Self.release)
            var packer = try SyncPacker(
                CapabilityName.contacts, dataVersion: contents.contactVersion ?? 0, for: Self.release, routing: routing)
            for contact in contacts { try packer.add(contents.content(of: contact)) { packets.append($0.array) } }
            try packer.end { packets.append($0.array) }
            packets.removeLast()
            packer = try SyncPacker(
                CapabilityName.dialogs, dataVersion: contents.dialogVersion ?? 0, for: Self.release, routing: routing)
            for dialog in withDialogs ? dialogs : [] {
                let content = try contents.content(
                    of: dialog.state, texts: dialog.texts, variables: dialog.variables, profiles: dialog.profileRecords)
                try packer.add(content) { packets.append($0.array) }
            }
            try packer.end { packets.append($0.array) }
            packets.removeLast()
        } catch {
            preconditionFailure("a record of the model cannot be synced: \(error)")
        }
        return packets
    }

    // MARK: Requests. Each returns the packets for the other nodes.

    package mutating func register(_ contact: Contact) -> [[UInt8]] {
        let isKnown = replica.contacts.siblings(of: contact).contains { $0.uri == contact.uri }
        return perform(packets { [isKnown ? try $0.update(contact) : try $0.insert(contact)] })
    }

    /// Removes the stored form of a contact, and then its AoR if that is empty.
    package mutating func remove(_ stored: Contact) -> [[UInt8]] {
        let isLast = replica.contacts.siblings(of: stored).count == 1
        var key = stored.key
        key.matching = .uriAndCallID
        return perform(packets { [try $0.delete(key)] + (isLast ? [try $0.delete(stored.aor)] : []) })
    }

    /// Begins a call, or gives it another CSeq.
    package mutating func invite(_ callID: String, cseq: Int) -> [[UInt8]] {
        var dialog = dialogs.first { $0.callID == callID } ?? Dialog(DialogState(), texts: [], sender: 1, bucket: 0)
        for (field, text) in [
            (\DialogState.callID, callID), (\.fromTag, "a"), (\.toTag, "b"), (\.caller.cseq, "\(cseq)"),
        ] {
            dialog.replace(field, by: text)
        }
        var state = dialog.state
        if state.hashID == 0 { (state.hashID, state.state) = (lastNumber + 1, 4) }
        return change(state, dialog.texts, ends: false)
    }

    package mutating func end(_ dialog: Dialog) -> [[UInt8]] { change(dialog.state, dialog.texts, ends: true) }

    /// The server finds its own call by the tags, and the others find it by the number.
    private mutating func change(_ state: DialogState, _ texts: [UInt8], ends: Bool) -> [[UInt8]] {
        apply(packet(of: state, texts, ends: ends, in: .jTyped))
        return [packet(of: state, texts, ends: ends, in: .l)]
    }

    private func packet(of state: DialogState, _ texts: [UInt8], ends: Bool, in layout: DialogLayout) -> [UInt8] {
        var (updated, deleted) = (DialogUpdated(), DialogDeleted())
        updated.content = state
        (deleted.callID, deleted.fromTag, deleted.toTag) = (state.callID, state.fromTag, state.toTag)
        deleted.hashID = state.hashID
        if ends { return deleted.packet(in: layout, texts: texts, routing: routing) ?? [] }
        return updated.packet(in: layout, texts: texts, routing: routing) ?? []
    }
}
