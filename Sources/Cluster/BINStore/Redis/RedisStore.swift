import Scheduling

#if Redis
    public import BINMessages
    public import BINReplica
    import BINCapture
    import BINFormats
    import BINWire

    /// Stores the records of a replica in a Redis server or cluster.
    ///
    /// The hash `contacts:{TABLE/AOR}` has one field per contact, named by its URI, a line feed and its Call-ID. The
    /// hash `dialogs:{CALL-ID}` has one field per dialog, named by the dialog id. Each value has a sort key of 35
    /// digits and a JSON object (`RedisValue`). `RedisCounters` describes profile counters and pipes.
    ///
    /// Of two versions of a record, the one with the greater sort key is kept, whatever the order of writes.
    ///
    /// Several mirrors divide the records by a hash of the address of record or Call-ID. Each mirror registers once per
    /// second in the sorted set `mirrors`. If it does not register for `leaseSeconds`, the others take over its
    /// records. Records that a sync removes move to `contacts-swept:{…}` and `dialogs-swept:{…}`.
    public actor RedisStore: RecordSink {
        /// The number of seconds without a registration after which a mirror counts as stopped.
        package static let leaseSeconds = 4
        /// The length of the sort key at the beginning of each value. It is fixed, so that sort keys compare as texts.
        package static let sortKeyLength = 35

        private static let latestKey = String(repeating: "9", count: sortKeyLength)

        private enum Script: Int {
            case put, delete
        }

        /// How a batch treats stored records.
        private struct Manner {
            /// Whether it replaces versions that look newer.
            var forces = false
            var sweeps = false
        }

        let name: String
        /// The cluster of a follower, which decides by itself which version of a record is right; nil for other writers.
        var claimed: Int32?
        /// When this mirror last registered, and when it last saw the mirrors change.
        private var registered: TimePoint?
        private var divided = TimePoint.now
        var cluster: RedisCluster
        /// The Call-ID with which each contact was last written, by serial number. An update may change the Call-ID.
        private var callIDs: [UInt64: String] = [:]
        /// The names of the active mirrors, including this one.
        private var mirrors: [String] = []
        /// The mirrors among which the records were last divided. If ``mirrors`` differs, they are divided again.
        private var settled: [String] = []
        /// The time in Redis at which a follower saw a mirror join; nil once all others have registered after that.
        private(set) var joined: Int64?
        /// Set while the store has another version, or belongs to another cluster.
        var conflict: StoreFailure?
        /// The kinds of records whose first sync has ended.
        private var complete: Set<RecordKind> = []
        /// The time at which all counters were last written.
        private var refreshed = TimePoint.now

        /// Connects to Redis. Each mirror needs a unique `name`.
        public init(_ location: RedisLocation, name: String) throws(StoreFailure) {
            self.name = name
            cluster = RedisCluster(location, scripts: [PackageResources.put_lua, PackageResources.delete_lua])
            mirrors = [name]
            settled = [name]
            _ = try cluster.primaries()
            if let conflict = try cluster.versionConflict(marks: false) { throw conflict }
        }

        // MARK: Writing

        public func write(_ changes: [RecordChange]) throws(StoreFailure) {
            // Sort keys only matter while the former owner of a record may still be writing.
            let isUndisputed = mirrors.count == 1 || .now - divided > .seconds(2 * RedisStore.leaseSeconds)
            try write(changes, Manner(forces: holdsLease && isUndisputed))
        }

        package func repair(_ changes: [RecordChange]) throws(StoreFailure) {
            try write(changes, Manner(forces: holdsLease, sweeps: true))
        }

        /// Whether other mirrors leave the records of this one alone.
        private var holdsLease: Bool {
            claimed != nil && registered.map { .now - $0 < .seconds(RedisStore.leaseSeconds - 1) } == true
        }

        package var mayLackRecords: Bool { !cluster.doubtful.isEmpty || mirrors != settled }

        private func write(_ changes: [RecordChange], _ manner: Manner) throws(StoreFailure) {
            if cluster.version == nil, conflict == nil { conflict = try cluster.versionConflict(marks: true) }
            var commands: [RedisCommand] = []
            commands.reserveCapacity(changes.count)
            var written: [(UInt64, String?)] = []
            for change in changes {
                switch change {
                case .contact(let serial, let contact):
                    let before = callIDs[serial].flatMap { $0 == contact.callID ? nil : $0 }
                    // A follower reports a new Call-ID as another contact.
                    if claimed == nil { written.append((serial, contact.callID)) }
                    guard isOwn(contact.aor.name) else { continue }
                    commands.append(put(contact, insteadOf: before, manner))
                case .contactRemoved(let serial, let contact):
                    written.append((serial, nil))
                    guard isOwn(contact.aor.name) else { continue }
                    let sortKey = RedisStore.deletionKey(RedisStore.sortKey(contact))
                    // The contact may have got another Call-ID since it was written.
                    for callID in Set([contact.callID, callIDs[serial] ?? contact.callID]) {
                        let field = RedisStore.field(contact.uri, callID)
                        let key = callID == contact.callID ? sortKey : RedisStore.latestKey
                        commands.append(
                            delete(
                                "contacts", RedisStore.name(of: contact.aor), field, key, manner,
                                retention: callID == contact.callID ? 3600 : 0))
                    }
                case .dialog(_, let dialog):
                    guard isOwn(dialog.callID) else { continue }
                    commands.append(put(dialog, manner))
                case .dialogRemoved(_, let callID, let id):
                    guard isOwn(callID) else { continue }
                    commands.append(delete("dialogs", callID, "\(id)", RedisStore.latestKey, manner))
                case .profile(let record):
                    guard isOwn(record.profile) else { continue }
                    let field = RedisCounters.field(record.value)
                    commands.append(
                        putCounter("profiles", record.profile, field, record.time, RedisCounters.object(record)))
                case .profileRemoved(let name, let value, let time):
                    guard isOwn(name) else { continue }
                    let field = RedisCounters.field(value)
                    commands.append(delete("profiles", name, field, RedisCounters.sortKey(time), retention: 0))
                case .pipe(let record):
                    guard isOwn(record.name) else { continue }
                    commands.append(putCounter("pipes", record.name, "n", record.time, RedisCounters.object(record)))
                case .pipeRemoved(let name, let time):
                    guard isOwn(name) else { continue }
                    commands.append(delete("pipes", name, "n", RedisCounters.sortKey(time), retention: 0))
                }
            }
            try run(commands)
            for (serial, callID) in written { callIDs[serial] = callID }
        }

        func run(_ commands: [RedisCommand]) throws(StoreFailure) {
            if let conflict { throw conflict }
            for reply in try cluster.run(commands) {
                if case .error(let text) = reply { throw StoreFailure("Redis: \(text)") }
            }
        }

        /// - Parameter callID: the previous Call-ID of the contact, if it has changed. Its old record is deleted.
        private func put(_ contact: Contact, insteadOf callID: String?, _ manner: Manner) -> RedisCommand {
            // A list does not tell when a contact was changed.
            let now = CaptureTime.now.secondsSinceEpoch
            let seconds = RedisStore.lifetime(
                contact.expires, since: contact.lastModified > 0 ? contact.lastModified : now)
            let sortKey = RedisStore.sortKey(contact)
            return command(
                .put, "contacts", RedisStore.name(of: contact.aor),
                [
                    RedisStore.field(contact.uri, contact.callID), sortKey,
                    value(sortKey, ListedRecord(contact, node: nil).storedText), "\(seconds)",
                    callID.map { RedisStore.field(contact.uri, $0) } ?? "", manner.forces ? "1" : "0",
                ], withSwept: true)
        }

        private func put(_ dialog: Dialog, _ manner: Manner) -> RedisCommand {
            let timeout = UInt64(clamping: dialog.state.timeout)
            let start = UInt64(clamping: dialog.state.startTime)
            let cseqs = [dialog.text(\.caller.cseq), dialog.text(\.callee.cseq)].compactMap { Int64($0) }
            let sortKey = RedisStore.sortKey(
                start, Int64(dialog.state.state) << 32 &+ cseqs.reduce(0) { $0 &+ ($1 & 0x7FFF_FFFF) }, timeout)
            return command(
                .put, "dialogs", dialog.callID,
                [
                    "\(dialog.id)", sortKey, value(sortKey, ListedRecord(dialog, node: nil).storedText),
                    "\(RedisStore.lifetime(timeout, since: start))", "", manner.forces ? "1" : "0",
                ], withSwept: true)
        }

        private func putCounter(
            _ kind: String, _ name: String, _ field: String, _ time: ReplicaTime, _ object: String
        ) -> RedisCommand {
            let (seconds, sortKey) = ("\(RedisCounters.lifetimeSeconds)", RedisCounters.sortKey(time))
            return command(.put, kind, name, [field, sortKey, value(sortKey, object), seconds, ""])
        }

        private func value(_ sortKey: String, _ object: String) -> String {
            RedisValue.text(sortKey: sortKey, object: object, version: cluster.version ?? 1)
        }

        /// - Parameter retention: the number of seconds during which late writes cannot restore the record.
        private func delete(
            _ kind: String, _ name: String, _ field: String, _ sortKey: String, _ manner: Manner = Manner(),
            retention: Int = 3600
        ) -> RedisCommand {
            // A swept record may return unchanged.
            let arguments = [field, sortKey, "\(manner.sweeps ? 0 : retention)", manner.forces ? "1" : "0"]
            return command(.delete, kind, name, arguments, withSwept: manner.sweeps)
        }

        private func command(
            _ script: Script, _ kind: String, _ name: String, _ arguments: [String], withSwept: Bool = false
        ) -> RedisCommand {
            let keys = ([kind, "\(kind)-gone"] + (withSwept ? ["\(kind)-swept"] : [])).map { cluster.key($0, name) }
            return RedisCommand(
                script.rawValue, key: keys[0], (["\(keys.count)"] + keys + arguments).map { Array($0.utf8) })
        }

        private static func name(of aor: AddressOfRecord) -> String { "\(aor.domain)/\(aor.name)" }

        private static func field(_ uri: String, _ callID: String) -> String { "\(uri)\n\(callID)" }

        /// Returns the lifetime of a key in seconds: one hour more than that of its record, or 0 for unlimited.
        private static func lifetime(_ end: UInt64, since start: UInt64) -> UInt64 {
            guard end > 0 else { return 0 }
            return end > start ? min(end - start, 1 << 31) + 3600 : 3600
        }

        // MARK: Sort keys

        private static func sortKey(_ contact: Contact) -> String {
            sortKey(contact.lastModified, Int64(contact.cseq), contact.expires)
        }

        /// Returns a sort key that orders versions of a record by `first`, then by `second`, then by `third`.
        static func sortKey(_ first: UInt64, _ second: Int64, _ third: UInt64) -> String {
            func digits(_ value: UInt64, _ count: Int) -> String {
                let text = "\(value)"
                return text.utf8.count > count
                    ? String(repeating: "9", count: count)
                    : String(repeating: "0", count: count - text.utf8.count) + text
            }
            return digits(first, 12) + digits(UInt64(bitPattern: second &+ 1 << 31), 11) + digits(third, 11) + "0"
        }

        /// Returns the sort key of a deletion: above that of the deleted version, below that of any newer version.
        private static func deletionKey(_ sortKey: some StringProtocol) -> String {
            sortKey.prefix(RedisStore.sortKeyLength - 1) + "1"
        }

        // MARK: Sharing

        /// Returns whether this mirror writes the records of an address of record, Call-ID, profile or pipe.
        private func isOwn(_ name: String) -> Bool { RedisStore.owner(of: name, among: mirrors) == self.name }

        /// Chooses the mirror for a name by rendezvous hashing: if a mirror stops, only its own records move.
        static func owner(of name: String, among mirrors: [String]) -> String? {
            guard mirrors.count > 1 else { return mirrors.first }
            return mirrors.max { weight(name, $0) < weight(name, $1) }
        }

        private static func weight(_ name: String, _ mirror: String) -> UInt64 {
            var hash = FNVHash(mirror.utf8)
            hash.combine(name.utf8)
            return SeededRandom.mix(hash.value)
        }

        /// Registers this mirror, looks up the others, and detects servers that may have lost records.
        private func meet() throws(StoreFailure) {
            try cluster.findLosses()
            conflict = try cluster.versionConflict(marks: true)
            if conflict == nil, let claimed { conflict = try cluster.clusterConflict(with: claimed) }
            if let conflict { throw conflict }
            let start = TimePoint.now
            let now = try cluster.now()
            let key = cluster.mirrorsKey
            let answers = try cluster.run([
                RedisCommand("ZADD", key, "\(now)", name),
                RedisCommand("ZREMRANGEBYSCORE", key, "-inf", "\(now &- Int64(RedisStore.leaseSeconds))"),
                RedisCommand("ZRANGE", key, "0", "-1", "WITHSCORES"),
            ])
            // A user without the right to this key works alone.
            if case .error(let text)? = answers.first, !text.hasPrefix("NOPERM") {
                throw StoreFailure("Redis: \(text)")
            }
            let others = (answers.last?.fields ?? [:]).filter { $0.key != name }
            let names = (others.keys + [name]).sorted()
            // ZADD added this mirror as new: others have taken over its records, or all data were deleted.
            let hasReturned = registered != nil && answers.first?.integer == 1
            if hasReturned { cluster.doubtAll() }
            if claimed != nil, others.keys.contains(where: { hasReturned || !mirrors.contains($0) }) { joined = now }
            // Until a mirror registers again, it writes by the former division, and may replace newer records.
            if let joined, others.values.allSatisfy({ Double($0) ?? .infinity > Double(joined) }) {
                self.joined = nil
                cluster.doubtAll()
            }
            if names != mirrors { divided = .now }
            (registered, mirrors) = (start, names)
        }

        public func maintain(_ replica: @Sendable () -> Replica) async throws(StoreFailure) -> [RecordChange] {
            // Until it registers, a follower writes all records.
            let isFirst = registered == nil && claimed != nil
            try meet()
            if isFirst { settled = mirrors }
            let (before, doubtful) = (settled, cluster.doubtful)
            let isDue = mirrors != before || !doubtful.isEmpty
            let counters = ownCounters(replica, isDue: isDue)
            guard isDue else { return counters }
            let copy = replica()
            // Selects the records that this mirror takes over from others, and those that a server may have lost.
            let wanted: (String, String) -> Bool = { [mirrors, name] owned, key in
                guard RedisStore.owner(of: owned, among: mirrors) == name else { return false }
                let slot = RedisCluster.slot(of: "{\(RedisKey.escape(key))}")
                return doubtful.contains(slot) || RedisStore.owner(of: owned, among: before) != name
            }
            for kind in complete { _ = try sweep(kind, copy) }
            settled = mirrors
            cluster.trust(doubtful)
            return RedisStore.records(of: copy, wanted) + counters
        }

        /// Returns the counters that must be written again, before their keys expire.
        private func ownCounters(_ replica: @Sendable () -> Replica, isDue: Bool) -> [RecordChange] {
            let now = TimePoint.now
            guard isDue || now - refreshed >= .seconds(Int64(RedisCounters.refreshSeconds)) else { return [] }
            refreshed = now
            let copy = replica()
            let profiles = copy.profiles.records(at: copy.time).filter { isOwn($0.profile) }
            let pipes = copy.pipes.records(at: copy.time).filter { isOwn($0.name) }
            return profiles.map { .profile($0) } + pipes.map { .pipe($0) }
        }

        private static func records(
            of replica: Replica, _ isWanted: (_ owned: String, _ key: String) -> Bool
        ) -> [RecordChange] {
            var records: [RecordChange] = []
            replica.contacts.forEachAoR { aor in
                guard let name = replica.contacts.name(of: aor), let domain = replica.contacts.domain(of: aor),
                    isWanted(name, "\(domain)/\(name)")
                else { return }
                for handle in replica.contacts.contacts(of: aor) {
                    guard let contact = replica.contacts.exactCopy(of: handle) else { continue }
                    records.append(.contact(serial: handle.serial, contact))
                }
            }
            for handle in replica.dialogs.handles {
                guard let dialog = replica.dialogs.dialog(handle), isWanted(dialog.callID, dialog.callID)
                else { continue }
                records.append(.dialog(serial: handle.serial, dialog))
            }
            return records
        }

        // MARK: Resync

        public func beginResync() async throws(StoreFailure) {
            // A follower takes its share of the work only when it is current.
            if claimed == nil { try meet() } else { try cluster.findLosses() }
            settled = mirrors
            callIDs = [:]
        }

        public func count(of kind: RecordKind, at time: UInt64) async throws(StoreFailure) -> Int {
            var count = 0
            try cluster.forEachHash(kind.rawValue) { fields in
                count += fields.values.count { RedisStore.isCurrent($0, at: time) }
                return true
            }
            return count
        }

        public func contacts(at time: UInt64) async throws(StoreFailure) -> [Contact] {
            try contacts(in: "contacts", at: time)
        }

        func contacts(in kind: String, at time: UInt64) throws(StoreFailure) -> [Contact] {
            var contacts: [Contact] = []
            let composer = PacketComposer()
            var unreadable: String?
            try cluster.forEachHash(kind) { fields in
                for (field, value) in fields where RedisStore.isCurrent(value, at: time) {
                    let json = String(value.dropFirst(RedisStore.sortKeyLength))
                    if let contact = Contact(stored: json, using: composer) {
                        contacts.append(contact)
                    } else {
                        unreadable = field
                    }
                }
                return true
            }
            if let uri = unreadable?.prefix(200).prefix(while: { !$0.isNewline }) {
                throw StoreFailure(
                    "Redis has the contact \(String(uri.prefix(400)).printable) in a newer or foreign form")
            }
            return contacts
        }

        /// Returns whether a record is still valid. The sort key at the beginning of `value` contains its expiry.
        package static func isCurrent(_ value: String, at time: UInt64) -> Bool {
            let end = UInt64(value.dropFirst(23).prefix(11)) ?? 0
            return end == 0 || end > time
        }

        public func endResync(of kind: RecordKind, _ replica: Replica) async throws(StoreFailure) -> Int {
            complete.insert(kind)
            return try sweep(kind, replica)
        }

        /// Sweeps this mirror's records that the replica does not have, and returns their number.
        private func sweep(_ kind: RecordKind, _ replica: Replica) throws(StoreFailure) -> Int {
            var count = 0
            let composer = PacketComposer()
            var scan = try RedisScan(kind.rawValue, &cluster)
            while let hashes = try scan.next(from: &cluster) {
                var commands: [RedisCommand] = []
                for (name, fields) in hashes {
                    guard let known = knownFields(of: name, kind, replica) else { continue }
                    for (field, value) in fields where !known.contains(field) {
                        // A record that this build cannot read belongs to a newer one, or to another program.
                        let json = String(value.dropFirst(RedisStore.sortKeyLength))
                        guard
                            kind == .contacts
                                ? Contact(stored: json, using: composer) != nil : ListedRecord(json: json) != nil
                        else { continue }
                        commands.append(
                            delete(kind.rawValue, name, field, RedisStore.deletionKey(value), Manner(sweeps: true)))
                    }
                }
                count += commands.count
                try run(commands)
            }
            return count
        }

        /// Returns the field names that a hash should have; nil if another mirror is responsible for the hash.
        private func knownFields(of name: String, _ kind: RecordKind, _ replica: Replica) -> Set<String>? {
            switch kind {
            case .contacts:
                guard let slash = name.firstIndex(of: "/") else { return nil }
                let aor = String(name[name.index(after: slash)...])
                guard isOwn(aor) else { return nil }
                let handle = replica.contacts.addressOfRecord(aor, domain: String(name[..<slash]))
                return Set(replica.contacts.values(of: handle).map { RedisStore.field($0.uri, $0.callID) })
            case .dialogs:
                guard isOwn(name) else { return nil }
                let dialogs = replica.dialogs.dialogs(callID: name).compactMap { replica.dialogs.dialog($0) }
                return Set(dialogs.map { "\($0.id)" })
            }
        }
    }
#endif
