public import BINCapture
public import BINMessages
public import BINReplica
import BINWire

/// The history of one user or call on all nodes of a capture.
///
/// A timeline shows why a contact is missing on a node: the node did not receive the contact, ignored or deleted it, or
/// the contact expired. Create a timeline with ``Recording/timeline(of:progress:_:)``.
public struct Timeline: CollectingSink {
    /// The user or call that a timeline follows.
    public enum Subject: Hashable, Sendable {
        /// The user with this address of record. A name without domain also stands for the user in any domain.
        case user(String)
        /// The registration or dialog with this Call-ID. For a registration, the timeline also follows its user.
        case call(String)
    }

    /// An event in the history of the user or call.
    public struct Entry: Sendable {
        public enum Event: Sendable {
            /// A packet mentions the user or call.
            case packet(Mention)
            /// A contact or dialog expired.
            case expiry
            /// A node restarted, and thereby lost its state.
            case restart(of: CapturedNode)
        }

        public var time: CaptureTime
        public var event: Event
        /// What the event changed on each node, or why it changed nothing. Unknown effects on older records are left out.
        public var effects: [Effect] = []
    }

    /// A message that mentions the user or call.
    public struct Mention: Sendable {
        /// The names of the nodes at both ends of the connection.
        public var connection: (source: String, destination: String)
        package var route: PacketRoute
        public var capability: String
        public var message: String
        /// The fields of the message. For a sync packet, the fields of one chunk.
        public var fields: [FieldNode]
        /// The bytes of the packet. The texts in ``fields`` are ranges of these bytes.
        public var bytes: [UInt8]
    }

    /// The effect of a message or of an expiry on one node.
    public struct Effect: Sendable {
        public var node: CapturedNode
        public var change: ReplicaChange
        /// The URI of the changed contact, the Call-ID of the changed dialog, or the changed address of record.
        public var name: String?
        /// The state of the contact or dialog after an insert or update; nil for other effects.
        var revision: RecordRevision?
    }

    /// The contacts and dialogs of the user or call on one node.
    public struct Records: Sendable {
        public var contacts: [Contact] = []
        public var dialogs: [Dialog] = []

        public var isEmpty: Bool { contacts.isEmpty && dialogs.isEmpty }
    }

    private struct Node {
        var node: CapturedNode
        var replica: Replica
        /// The times of the restarts still to come. At each restart, the node loses its state.
        var restarts: ArraySlice<CaptureTime>
        /// The capabilities whose packets the node drops.
        var missingCapabilities: Set<String>
        /// The number of packets about the user or call that the node received.
        var received = 0
        /// The number of its own packets about the user or call.
        var sent = 0
    }

    /// The number of captured messages about the user or call. In a sync packet, each chunk counts.
    public private(set) var messages = 0
    public internal(set) var problems = CaptureProblems()

    private let capture: CaptureNodes
    private let user: EnteredUser?
    private let callID: String?
    /// The name of the user; nil for a call, or a name beyond ASCII.
    private let searchedName: SearchedText?
    /// The addresses of record that the timeline follows.
    private(set) var aors: Set<String> = []
    private var nodes: [Node]
    private var routes: PacketRoutes
    private var interpreter: Interpreter
    private var description = PacketDescription()
    private var changes = ReplicaChanges()
    private var unseen: UnseenRecords
    private let isFromMember: Bool
    private let report: (Entry) -> Void

    /// - Parameter isFromMember: whether the packets are those of a ``MemberHistory``. It has one copy of each change, and
    ///   logs it with its own address, whichever node is the receiver.
    init(
        of subject: Subject, in capture: CaptureNodes, isFromMember: Bool = false, _ report: @escaping (Entry) -> Void
    ) {
        self.isFromMember = isFromMember
        unseen = UnseenRecords(exist: isFromMember)
        self.capture = capture
        self.report = report
        switch subject {
        case .user(let name): (user, callID) = (EnteredUser(name), nil)
        case .call(let id): (user, callID) = (nil, id)
        }
        searchedName = user.flatMap { $0.user.utf8.allSatisfy { $0 < 0x80 } ? SearchedText($0.user) : nil }
        routes = PacketRoutes(capture)
        interpreter = capture.interpreter
        nodes = capture.nodes.map { node in
            Node(
                node: node, replica: Replica(capture.rules(of: node)),
                restarts: capture.restarts(of: node)[...],
                missingCapabilities: capture.missingCapabilities(of: node))
        }
    }

    // MARK: Results

    /// Returns the number of packets about the user or call that a node received.
    package func received(by node: CapturedNode) -> Int { nodes.first { $0.node == node }?.received ?? 0 }

    /// Returns the number of packets about the user or call that a node sent.
    public func sent(by node: CapturedNode) -> Int { nodes.first { $0.node == node }?.sent ?? 0 }

    /// Returns the contacts and dialogs of the user or call that a node had at `time`.
    public func records(of node: CapturedNode, at time: CaptureTime) -> Records {
        guard let replica = nodes.first(where: { $0.node == node })?.replica else { return Records() }
        let contacts = replica.contacts.registered(at: ReplicaTime(time).seconds)
        return Records(
            contacts: contacts.compactMap { replica.contacts.copy(of: $0) }.filter { aors.contains($0.aor.name) },
            dialogs: (callID.map { replica.dialogs.dialogs(callID: $0) } ?? []).compactMap {
                replica.dialogs.dialog($0)
            })
    }

    // MARK: Packets

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        // Most packets lack the user, and end here without being decoded.
        guard searchedName?.isFound(in: bytes) ?? true else { return }
        var route = routes.route(bytes, header, origin)
        if isFromMember { route?.isDelivered = true }
        interpreter.interpret(bytes, header, from: origin.source.address, into: &description)
        let groups = mentions(bytes)
        guard !groups.isEmpty, let route else { return }
        advance(to: origin.time)
        var effects: [[Effect]] = groups.map { _ in [] }
        if route.isFirstCopy, let index = nodes.firstIndex(where: { $0.node == route.sender }) {
            nodes[index].sent += 1
            apply(bytes, header, route, at: index, origin.time, groups, &effects)
        }
        if route.isDelivered, let index = nodes.firstIndex(where: { $0.node == route.receiver }) {
            nodes[index].received += 1
            if let name = header.capability.string(in: bytes), nodes[index].missingCapabilities.contains(name) {
                let change = ReplicaChange(droppedFor: .missingCapability, sequence: nodes[index].replica.sequence)
                for group in effects.indices { effects[group].append(effect(of: change, on: nodes[index])) }
            } else {
                apply(bytes, header, route, at: index, origin.time, groups, &effects)
            }
        }
        unseen.correct(&effects, from: route.sender, isUpdate: description.candidate?.kind == .contactUpdate)
        func name(_ endpoint: IPEndpoint) -> String {
            capture.node(at: endpoint.address)?.name ?? endpoint.description
        }
        for (group, effects) in zip(groups, effects) {
            messages += 1
            let mention = Mention(
                connection: (name(origin.source), name(origin.destination)), route: route,
                capability: header.capability.string(in: bytes) ?? "",
                message: description.message?.description ?? "",
                fields: description.nodes[group].filter(\.isField), bytes: bytes.array)
            report(Entry(time: origin.time, event: .packet(mention), effects: effects))
        }
    }

    /// Returns the messages or sync chunks that mention the user or call, as ranges of ``PacketDescription/nodes``.
    private mutating func mentions(_ bytes: RawSpan) -> [Range<Int>] {
        let fields = description.nodes
        var groups: [Range<Int>] = []
        var start = 0
        var isMentioned = false
        var addresses: [String] = []
        func finishGroup(at index: Int, _ aors: inout Set<String>) {
            if isMentioned {
                groups.append(start..<index)
                if callID != nil { aors.formUnion(addresses) }
            }
            start = index
            isMentioned = false
            addresses = []
        }
        for (index, field) in fields.enumerated() {
            if field.kind == .beginRecord, field.name.description == "chunks" { finishGroup(at: index, &aors) }
            if let callID, ForwardedMessage(field, in: bytes)?.callID == callID { isMentioned = true }
            guard field.kind == .text else { continue }
            switch field.name.description {
            case "aor":
                guard let text = field.text.string(in: bytes) else { continue }
                addresses.append(text)
                if user?.has(text) == true { aors.insert(text) }
                if aors.contains(text) { isMentioned = true }
            case "callid":
                if let callID, field.text.string(in: bytes) == callID { isMentioned = true }
            default: break
            }
        }
        finishGroup(at: fields.count, &aors)
        return groups
    }

    /// Applies a packet to one node. Adds each effect to the message or chunk that caused it (``mentions(_:)``).
    private mutating func apply(
        _ bytes: RawSpan, _ header: PacketHeader, _ route: PacketRoute, at index: Int, _ time: CaptureTime,
        _ groups: [Range<Int>], _ effects: inout [[Effect]]
    ) {
        changes.removeAll()
        nodes[index].replica.apply(
            bytes, header, from: route.sender.id, release: capture.release(of: route.sender), at: ReplicaTime(time),
            into: &changes)
        for change in changes.changes {
            let message = change.message.offset..<(change.message.offset + change.message.length)
            let group = groups.firstIndex { group in
                description.nodes[group].contains { $0.isField && message.contains($0.offset) }
            }
            if let group { effects[group].append(effect(of: change, on: nodes[index])) }
        }
    }

    // MARK: Time

    /// Applies the restarts and expiries of all nodes up to `time`.
    mutating func advance(to time: CaptureTime) {
        var entries: [Entry] = []
        for index in nodes.indices {
            while let restart = nodes[index].restarts.first, restart <= time {
                nodes[index].restarts.removeFirst()
                entries += expire(at: index, until: restart)
                let node = nodes[index].node
                let isConcerned =
                    nodes[index].received + nodes[index].sent > 0 || !records(of: node, at: restart).isEmpty
                nodes[index].replica = Replica(nodes[index].replica.configuration)
                if isConcerned { entries.append(Entry(time: restart, event: .restart(of: node))) }
            }
            entries += expire(at: index, until: time)
        }
        entries.sort { $0.time < $1.time }
        entries.forEach(report)
    }

    private mutating func expire(at index: Int, until time: CaptureTime) -> [Entry] {
        changes.removeAll()
        nodes[index].replica.advance(to: ReplicaTime(time), into: &changes)
        return changes.changes.compactMap { change in
            expiry(of: change, in: nodes[index].replica).map {
                Entry(time: $0, event: .expiry, effects: [effect(of: change, on: nodes[index])])
            }
        }
    }

    /// Returns the time at which a contact or dialog expired; nil if the timeline does not follow it.
    private func expiry(of change: ReplicaChange, in replica: Replica) -> CaptureTime? {
        let seconds: UInt64
        switch change.subject {
        case .contact(let handle?, let aor?):
            guard let name = replica.contacts.name(of: aor), aors.contains(name),
                let contact = replica.contacts.contact(handle)
            else { return nil }
            seconds = contact.expires
        case .dialog(let handle?):
            guard let dialog = replica.dialogs.dialog(handle), dialog.callID == callID else { return nil }
            seconds = UInt64(clamping: dialog.state.timeout)
        default: return nil
        }
        return CaptureTime(nanosecondsSinceEpoch: Int64(clamping: min(seconds, 1 << 33) * 1_000_000_000))
    }

    private func effect(of change: ReplicaChange, on node: Node) -> Effect {
        let name: String? =
            switch change.subject {
            case .contact(let handle?, _): node.replica.contacts.contact(handle)?.uri.validatedString()
            case .dialog(let handle?): node.replica.dialogs.dialog(handle)?.callID
            case .addressOfRecord(let handle): node.replica.contacts.name(of: handle)
            default: nil
            }
        return Effect(node: node.node, change: change, name: name, revision: RecordRevision(change, in: node.replica))
    }
}
