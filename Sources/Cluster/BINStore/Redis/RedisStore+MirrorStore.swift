#if Redis
    package import BINMessages
    import BINReplica
    import BINFormats

    extension RedisStore: MirrorStore {
        package var problem: String? {
            cluster.evictions.problem ?? (joined == nil ? nil : "the mirrors are dividing the records anew")
        }
        package var warnings: [String] { [cluster.evictions.warning].compactMap(\.self) }

        package func adapt(to servers: [ReleaseSet], dialogBuckets: UInt32?) {}
        package func release() {}

        package func report(problem: String?) throws(StoreFailure) {
            try run([cluster.note(of: name, problem: problem)])
        }

        /// Returns whether a mirror has ever written to the store.
        package func isUsed() throws(StoreFailure) -> Bool { try cluster.isUsed() }

        package func claim(cluster id: Int32) throws(StoreFailure) {
            conflict = try cluster.clusterConflict(with: id)
            if let conflict { throw conflict }
            claimed = id
        }

        package func recoverable(_ kind: RecordKind, at time: UInt64) throws(StoreFailure) -> RecoverableRecords {
            var found = RecoverableRecords()
            let composer = PacketComposer()
            for hashes in [kind.rawValue, "\(kind.rawValue)-swept"] {
                guard kind == .dialogs else {
                    found.records += try contacts(in: hashes, at: time).map { .contact($0) }
                    continue
                }
                try cluster.forEachHash(hashes) { fields in
                    for value in fields.values where RedisStore.isCurrent(value, at: time) {
                        found.add(Dialog(stored: String(value.dropFirst(RedisStore.sortKeyLength)), using: composer))
                    }
                    return true
                }
            }
            return found
        }

        package func discardSwept(_ kind: RecordKind, at time: UInt64, oldestCall: UInt64) throws(StoreFailure) {
            let hashes = "\(kind.rawValue)-swept"
            var scan = try RedisScan(hashes, &cluster)
            while let page = try scan.next(from: &cluster) {
                var commands: [RedisCommand] = []
                for (name, fields) in page {
                    for (field, value) in fields {
                        // The sort key of a dialog begins with its start.
                        let hasEnded = kind == .dialogs && UInt64(value.prefix(12)) ?? 0 >= oldestCall
                        guard time == .max || hasEnded || !RedisStore.isCurrent(value, at: time) else { continue }
                        commands.append(RedisCommand("HDEL", cluster.key(hashes, name), field))
                    }
                }
                try run(commands)
            }
        }
    }
#endif
