public import BINMessages
public import BINWire

/// The settings of a ``Replica``.
public struct ReplicaConfiguration: Sendable {
    /// The release of the node to replicate. The replica follows the rules of this release.
    public var release: Release
    /// Whether to ignore packets with a version that ``release`` does not accept, even if the replica can read them.
    public var refusesOtherVersions = true
    /// Whether the order of packets makes no difference to the stored contacts (`ContactRules.strict`).
    public var hasStrictContacts = false
    /// Whether a later change restores a deleted contact in strict mode, even without a higher CSeq. Servers do that, too.
    /// If true, the changes of each sender must arrive in order.
    package var restoresContacts = false
    /// Whether to keep twins from a sync: dialogs of different calls with one id. Repairs create them (DL-40, HE-14).
    package var keepsDialogTwins = false
    /// The source of contact ids; nil to follow the rule of the release.
    package var contactIDs: ContactRules.ContactIDs?
    /// How the node finds the contact of a packet (parameter `matching_mode`).
    public var matchingMode: ContactRules.MatchingMode = .uri
    /// Whether ``matchingMode`` is unknown. The replica then expects that each sender has had the same contacts, so that
    /// an insert means a new contact, and an update a stored one.
    package var infersMatching = false
    /// The number of further reads that may verify a guessed ``matchingMode``, each after a contact was replaced.
    /// Nil if the mode is known.
    var matchingChecks: Int?
    /// The contact tables of the node; nil to accept all tables.
    public var domains: [String]?
    public var contactLimits = ContactLimits()
    /// Whether ``ContactStore`` finds contacts by URI and Call-ID with indexes. Without them, it reads all contacts, and each contact
    /// needs 50 bytes less.
    public var hasContactIndexes = false
    /// Whether the ``ContactStore`` keeps its hashes up to date, which takes about 20 bytes for each contact.
    package var keepsHashes = false
    /// The number of hash buckets for dialogs (parameter `hash_size`).
    public var dialogBuckets: UInt32 = 4096
    package var sockets = NodeSockets.all
    public var dialogLimits = DialogLimits()
    /// The dialog profiles of the node; nil to accept all profiles.
    public var profiles: [ProfileDefinition]?
    public var profileLimits = ProfileLimits()
    public var pipeParameters = PipeParameters()
    /// The only kinds of records to keep; nil for all.
    package var keptKinds: [ClusterRecord.Kind]?
    /// A secret random number for the hash tables. If peers could guess it, they could cause hash collisions.
    public var seed: UInt64

    public init(release: Release, seed: UInt64) {
        self.release = release
        self.seed = seed
    }
}

/// The replicated state of a node: contacts, dialogs, profile counters and rate-limit pipes.
///
/// A replica reads no clock and does no I/O: callers pass packets and the current time. A copy is a snapshot.
public struct Replica: Sendable {
    public package(set) var configuration: ReplicaConfiguration
    public internal(set) var contacts: ContactStore
    /// Whether the next packets are those that this node sent itself. Their contact ids are then its own.
    package var isSender: Bool {
        get { contacts.isSender }
        set { contacts.isSender = newValue }
    }
    public internal(set) var dialogs: DialogStore
    /// The profile counters of all nodes, including the replicated one.
    public var profiles: ProfileStore
    /// The rate-limit pipes of all nodes, including the replicated one.
    public var pipes: PipeStore
    /// The number of changes so far, without ignored messages.
    public internal(set) var sequence: UInt64 = 0
    /// The latest time that a caller passed.
    public private(set) var time = ReplicaTime(milliseconds: 0)

    /// The message layouts of the last sender's release.
    private(set) var messages: ReleaseMessages
    private var otherMessages: [Release: ReleaseMessages] = [:]
    let ownLayouts: ReplicationLayouts
    // Decoding reuses these messages for each packet, because they are large or have arrays.
    var contactInsert = ContactInsert()
    var contactUpdate = ContactUpdate()
    var profileCounters = ProfileCounters()
    var pipeCounters = PipeCounters()

    public init(_ configuration: ReplicaConfiguration) {
        self.configuration = configuration
        let release = configuration.release
        var contactRules =
            configuration.hasStrictContacts
            ? ContactRules.strict : ContactRules(release, matchingMode: configuration.matchingMode)
        contactRules.contactIDs = configuration.contactIDs ?? contactRules.contactIDs
        contacts = ContactStore(
            contactRules, limits: configuration.contactLimits, domains: configuration.domains,
            sockets: configuration.hasStrictContacts ? .all : configuration.sockets,
            hasContactIndexes: configuration.hasContactIndexes, seed: configuration.seed)
        contacts.restoresContacts = configuration.restoresContacts
        contacts.infersMatching = configuration.infersMatching
        contacts.matchingChecks = configuration.matchingChecks
        if configuration.keepsHashes {
            (contacts.keptHashes, contacts.keptPositions) = (RecordHashes(), HashOrder())
        }
        dialogs = DialogStore(
            DialogRules(release, buckets: configuration.dialogBuckets), limits: configuration.dialogLimits,
            sockets: configuration.sockets)
        dialogs.keepsTwins = configuration.keepsDialogTwins
        profiles = ProfileStore(
            configuration.profiles, release: release, limits: configuration.profileLimits, seed: configuration.seed)
        pipes = PipeStore(release: release, parameters: configuration.pipeParameters, seed: configuration.seed)
        messages = ReleaseMessages(release)
        ownLayouts = messages.layouts
    }

    /// Changes the rule by which later packets find their contact.
    /// - Parameter mode: nil if it is unknown.
    package mutating func setMatchingMode(_ mode: ContactRules.MatchingMode?) {
        configuration.matchingMode = mode ?? .uri
        configuration.infersMatching = mode == nil
        guessMatching(checks: nil)
        contacts.rules.matchingMode = configuration.matchingMode
        contacts.infersMatching = configuration.infersMatching
    }

    mutating func guessMatching(checks: Int?) {
        (configuration.matchingChecks, contacts.matchingChecks) = (checks, checks)
    }

    /// Applies a packet with contacts, dialogs or counters; ignores others. Unpack envelopes first (`EnvelopeOpener`).
    /// - Parameters:
    ///   - sender: the node that created the packet. Each node has its own counters.
    ///   - release: the release of the sender.
    ///   - changes: receives at least one change for each message or chunk, except for counters that stay the same.
    public mutating func apply(
        _ bytes: RawSpan, _ header: PacketHeader, from sender: Int32, release: Release, at now: ReplicaTime,
        into changes: inout ReplicaChanges
    ) {
        if messages.release != release { messages = messages(of: release) }
        time = now
        changes.sequence = sequence
        defer { sequence = changes.sequence }
        changes.message = Text()
        let packet: OpenedPacket
        do throws(WireError) {
            packet = try OpenedPacket(bytes, header)
        } catch {
            return changes.ignore(.packet, .unreadable(error))
        }
        changes.message = Text(packet.body)
        do throws(ReplicaChange.Reason) {
            try apply(packet, from: sender, &changes)
        } catch {
            changes.ignore(.packet, error)
        }
    }

    /// Removes expired contacts, dialogs, pipes and counters, and ends the counting intervals of pipes.
    /// - Parameter limit: the maximum number of contacts and AoRs to remove. Later calls remove the rest.
    /// - Returns: false if expired contacts or AoRs remain.
    @discardableResult
    public mutating func advance(
        to now: ReplicaTime, limit: Int = .max, into changes: inout ReplicaChanges
    ) -> Bool {
        time = now
        changes.sequence = sequence
        defer { sequence = changes.sequence }
        changes.message = Text()
        let isDone = contacts.expire(at: now.seconds, limit: limit, into: &changes)
        dialogs.expire(at: now.seconds, into: &changes)
        profiles.clean(at: now, into: &changes)
        pipes.expire(at: now, into: &changes)
        return isDone
    }

    /// Begins a sync of dialogs. Pass its packets to `apply`, like all others.
    /// - Parameter tags: the sharing tags whose dialogs are synced; nil for all (DL-25).
    package mutating func beginDialogSync(awaiting tags: Set<String>? = nil) { dialogs.beginSync(awaiting: tags) }

    /// Ends a sync of dialogs. From 3.2 on, this deletes dialogs that the sync did not confirm (DL-25).
    package mutating func endDialogSync(into changes: inout ReplicaChanges) {
        changes.sequence = sequence
        defer { sequence = changes.sequence }
        changes.message = Text()
        dialogs.endSync(into: &changes)
    }

    private mutating func messages(of release: Release) -> ReleaseMessages {
        if let known = otherMessages[release] { return known }
        let messages = ReleaseMessages(release)
        if otherMessages.count < 256 { otherMessages[release] = messages }
        return messages
    }
}
