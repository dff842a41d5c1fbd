import ArgumentParser
import BINAnalysis
import BINFormats
import BINManagement
import BINMessages
import BINNode
import BINQuestions
import BINReplica
import BINStore

struct ReplicaSource: ParsableArguments, JoinsBriefly {
    @OptionGroup(title: "From a capture") var capture: CaptureArguments

    @Option(
        help: """
            The store of a mirror: a file, or redis://HOST:PORT[,HOST:PORT…]. Also the SQLite database of a server.
            """)
    var store: String?

    @OptionGroup(title: "From running servers") var servers: ServerArguments

    @OptionGroup(title: "By joining") var membership: MembershipArguments

    @OptionGroup(title: "By joining") var waiting: TimeoutArguments

    func validate() throws {
        guard [!capture.capture.isEmpty, membership.isRequested, store != nil].count(where: { $0 }) < 2 else {
            throw ValidationError("a capture, --from and --store cannot be combined")
        }
        if try servers.source(membership, hasFile: !isLive) == .member { try membership.check() }
        if let store { _ = try StoreReader(argument: store) }
        if !isLive, membership.id != nil || membership.listen != nil {
            throw ValidationError("--id and --listen can be used only with --from")
        }
    }

    private static let contacts = CapabilityName.contacts
    private static let dialogs = CapabilityName.dialogs

    /// Whether the records come from a live node.
    var isLive: Bool { capture.capture.isEmpty && store == nil }

    /// Whether the records come from management interfaces.
    private var asksServers: Bool { (try? servers.source(membership, hasFile: !isLive)) == .servers }

    /// Calls `body` with each contact of the source, until `body` returns false.
    /// - Parameter user: the only user that is wanted. The source may pass other contacts, too.
    func forEachContact(of user: EnteredUser?, on group: ServerGroup?, _ body: (ListedRecord) -> Bool) async throws {
        if let group { return try await ServerRecords(group: group).forEachContact(of: user, body) }
        if let store { return try StoreReader(argument: store).forEachContact(body) }
        if isLive {
            let contacts = try await fetch(Self.contacts).contacts
            // At time 0, no contact counts as expired.
            for contact in contacts.registered(at: 0).lazy.compactMap({ contacts.copy(of: $0) }) {
                if !body(ListedRecord(contact, node: nil)) { return }
            }
            return
        }
        let (states, names) = try capture.states(of: Self.contacts, release: membership.release)
        let (listsHolders, nodes) = (listsHolders, states.map(\.node.name))
        // Most contacts have the same sender and holders as the one before.
        var last: (sender: Int32?, holders: [Int], senderName: String?, holderNames: [String]) = (nil, [], nil, [])
        states.map(\.state).forEachContact { contact, sender, holders in
            if sender != last.sender || holders != last.holders {
                last = (sender, holders, sender.map { names[$0] ?? "\($0)" }, holders.map { nodes[$0] })
            }
            var record = ListedRecord(contact, node: last.senderName)
            if listsHolders { record.holders = last.holderNames }
            return body(record)
        }
    }

    /// - Parameter callID: the only dialog that is wanted. The source may pass others, too.
    func forEachDialog(callID: String?, on group: ServerGroup?, _ body: (ListedRecord) -> Bool) async throws {
        if let group { return try await ServerRecords(group: group).forEachDialog(callID: callID, body) }
        if let store { return try StoreReader(argument: store).forEachDialog(body) }
        func dialogs(_ replica: Replica) -> [Dialog] {
            replica.dialogs.handles.compactMap { replica.dialogs.dialog($0) }
        }
        if isLive {
            for dialog in dialogs(try await fetch(Self.dialogs)) where !body(ListedRecord(dialog, node: nil)) {
                return
            }
            return
        }
        let (states, names) = try capture.states(of: Self.dialogs, release: membership.release)
        var merged = MergedRecords()
        for (node, state) in states {
            for dialog in dialogs(state.replica) {
                let record = ListedRecord(dialog, node: names[dialog.sender] ?? "\(dialog.sender)")
                if capture.node == nil {
                    merged.add(record, key: [dialog.callID], on: node.name)
                } else if !body(record) {
                    return
                }
            }
        }
        for record in merged.records where !body(record) { return }
    }

    /// Whether the records come from several nodes.
    var listsHolders: Bool {
        asksServers
            ? ((try? servers.interfaces(membership).count) ?? 0) > 1 : !capture.capture.isEmpty && capture.node == nil
    }

    /// Runs `task`, with the servers if they are the source.
    func reading(_ task: @escaping @Sendable (ServerGroup?) async throws -> Void) async throws {
        if asksServers {
            try await servers.ask(membership, timeout: waiting.timeout, task)
        } else {
            try await task(nil)
        }
    }

    /// Returns all data of a capability that the live node has.
    private func fetch(_ capability: String) async throws -> Replica {
        let target = try session.target()
        let configuration = try session.configuration(knowing: target)
        let (timeout, detectsRelease) = (Duration.seconds(session.timeout), try session.detectsRelease())
        return try await interruptible {
            try await ClusterSession.fetch(
                capability, from: target, within: timeout, detectingRelease: detectsRelease, configuration)
        }
    }
}

extension StoreReader {
    /// Opens a store given on the command line: a path, `sqlite:FILE` or `redis://HOST:PORT[,HOST:PORT…]`.
    init(argument text: String) throws {
        guard text.hasPrefix("redis:") || text.hasPrefix("rediss:") || text.hasPrefix("sqlite:") else {
            self = .sqlite(path: text)
            return
        }
        switch MirrorTarget(argument: text)?.kind {
        case .sqlite(let path)?: self = .sqlite(path: path)
        case .redis(let location)?: self = .redis(location)
        case .memory?, nil:
            throw ValidationError("'\(text)' is not a store: name a file, or redis://HOST:PORT[,HOST:PORT…]")
        }
    }
}
