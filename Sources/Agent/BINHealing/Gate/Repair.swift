import BINMessages
import BINReplica
import BINWire

/// A change that an agent or the command `repair` makes on one server.
package struct Repair: Hashable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        /// A sync has shown that the server lacks the record.
        case missing
        /// A sync has shown an earlier version.
        case outdated
        /// A sync has shown a record that was removed.
        case stale
        /// The link to the server that made the change is broken.
        case carried
        /// The server cannot read the packet of the release that made the change.
        case translated
        /// Another change can have hit the record by mistake.
        case conflict
        /// Late packets can have undone the change.
        case repeated
        /// The server has restarted, or its own sync has failed.
        case restored
        /// The server waits for a sync that would drop this call.
        case protected
        /// The server has missed the answer that brings a link up, and does not ask again.
        case stuck
        /// The operator has named another server as right.
        case ordered
        /// The server has a record that another one lacks, and either may be right. Such a record is never written.
        case disputed

        /// Whether the write stands in for the packet of a fresh change.
        package var bringsNews: Bool { self == .carried || self == .translated }
    }

    package enum Action: String, Sendable {
        case store, remove
        /// A gateway is used again, is probed until it answers, or is switched off. A link can only be enabled.
        case enable, probe, disable
        /// The server's own sync counts as complete.
        case complete
        /// The server becomes a backup of a sharing tag.
        case release
    }

    /// The record as people know it.
    package struct Subject: Hashable, Sendable {
        package enum Kind: String, Sendable {
            case contact, dialog, gateway, cache, sync, tag, link
        }

        package let kind: Kind
        package var aor: String?
        /// The URI of a contact.
        package var contact: String?
        package var callID: String?
        /// The gateway, the key of the cache, the sharing tag, the link, or the capability of a sync.
        package var name: String?

        package init(_ kind: Kind) { self.kind = kind }
    }

    package let subject: Subject
    package let action: Action
    package let reason: Reason
    /// The node whose server has made the change; nil if it is unknown.
    package let origin: Int32?
    package var justification = Justification.missedPacket
    /// Nil for a repair that is only described.
    package var write: ServerWrite?

    /// The number of repairs after which a writer checks that the server has begun no sync (CL-92).
    package static let batch = 200

    package var isOrdered: Bool { origin.map { justification == .order(following: $0) } ?? false }
    package var packets: [[UInt8]] { write?.packets ?? [] }

    package init(_ action: Action, _ subject: Subject, _ reason: Reason, origin: Int32?) {
        (self.action, self.subject, self.reason, self.origin) = (action, subject, reason, origin)
    }
}

extension Repair.Subject.Kind {
    fileprivate init(_ kind: RecordVersion.Kind) {
        self =
            switch kind {
            case .contact: .contact
            case .dialog: .dialog
            case .gateway: .gateway
            case .cache: .cache
            }
    }
}

extension RecordPackets {
    func subject(of version: RecordVersion) -> Repair.Subject {
        let key = version.key
        var subject = Repair.Subject(Repair.Subject.Kind(version.kind))
        switch version.kind {
        case .contact:
            subject.aor = String(wire: key.group.aor)
            (subject.contact, subject.callID) = (String(wire: key.name), String(wire: key.instance))
        case .dialog: subject.callID = String(wire: key.name)
        case .gateway: subject.name = Gateway.set(by: version.packet)?.title
        case .cache:
            let parts = key.group.name.split(separator: 0, maxSplits: 1, omittingEmptySubsequences: false)
            subject.name = parts.map { String(wire: Array($0)) }.joined(separator: "/")
        }
        return subject
    }

    /// Returns the repair that repeats a peer's PONG, which the server has missed (HE-29).
    /// - Parameter nodes: all nodes that the server lists.
    package func repair(freeingLinkTo peer: Int32, among nodes: [Int32]) -> Repair {
        var (pong, subject) = (Pong(), Repair.Subject(.link))
        (pong.origin.cluster, pong.origin.source) = (routing.cluster, peer)
        pong.nodes = nodes.filter { $0 != peer }.sorted()
        subject.name = "link to node \(peer)"
        var repair = Repair(.enable, subject, .stuck, origin: peer)
        // A server ignores a late answer unless another packet of that peer has just arrived.
        repair.write = write(.pong, Array(repeating: encode(pong, sync, []), count: 2))
        return repair
    }

    /// Returns the repair that the guard has passed.
    func repair(_ write: GuardedWrite, _ reason: Repair.Reason, origin: Int32?, _ justification: Justification)
        -> Repair
    {
        let action = Repair.Action(write.source, removes: write.removes)
        var repair = Repair(action, subject(of: write.source), reason, origin: origin)
        repair.justification = justification
        repair.write = .record(write)
        return repair
    }

    /// Returns the description of the write of an entry, without its packets.
    func repair(of entry: LedgerEntry, _ reason: Repair.Reason) -> Repair {
        let action = Repair.Action(entry.version, removes: entry.state != .live)
        return Repair(action, subject(of: entry.version), reason, origin: entry.knownOrigin)
    }
}

extension Repair.Action {
    fileprivate init(_ version: RecordVersion, removes: Bool) {
        self =
            switch version.gatewayState {
            case nil: removes ? .remove : .store
            case .working?: .enable
            case .failed?: .probe
            case .off?: .disable
            }
    }
}
