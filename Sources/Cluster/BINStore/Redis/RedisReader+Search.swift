#if Redis
    import BINReplica
    import BINFormats

    extension RedisReader: StoreReader {
        mutating func forEachRecord(of kind: RecordKind, _ body: (ListedRecord) -> Bool) throws(StoreFailure) {
            var unreadable = 0
            try forEach(kind) { json in
                if let record = ListedRecord(json: json) { return body(record) }
                unreadable += 1
                return true
            }
            guard unreadable == 0 else { throw RedisValue.failure(unreadable: unreadable) }
        }

        mutating func currency() throws(StoreFailure) -> StoreCurrency { try cluster.currency() }

        mutating func contacts(of user: EnteredUser, at time: UInt64) throws(StoreFailure) -> [ListedRecord] {
            var records: [ListedRecord] = []
            for name in user.likelyNames {
                records += try RedisReader.records(in: cluster.hash("contacts", "location/\(name)"), at: time)
            }
            guard records.isEmpty else { return records }
            // The contacts may be in another table, or have a domain. The server looks for them.
            var scan = try RedisScan("contacts", matching: "*/\(RedisScan.pattern(user.user))*", &cluster)
            while records.count < 1000, let hashes = try scan.next(from: &cluster) {
                for (key, fields) in hashes where user.has(String(key.drop { $0 != "/" }.dropFirst())) {
                    records += try RedisReader.records(in: fields, at: time)
                }
            }
            return records
        }

        /// Returns a page of the records, in the order of the servers. A page can be longer than its limit, and a record that
        /// changes meanwhile can be on two pages.
        mutating func page(of kind: RecordKind, _ query: StoreQuery) throws(StoreFailure) -> StoredPage {
            let word = SearchedText(query.text)
            let names = kind == .contacts ? ["aor", "contact", "callid"] : ["callid", "fromUri", "toUri"]
            var scan = try RedisScan(kind.rawValue, from: query.position, &cluster)
            var page = StoredPage()
            var batch = query.limit
            while page.records.count < query.limit, let hashes = try scan.next(from: &cluster, count: batch) {
                let before = page.records.count
                for (_, fields) in hashes {
                    page.records += try RedisReader.records(in: fields, at: query.time).filter { record in
                        word.map { word in names.contains { word.isFound(in: record.cell($0)) } } ?? true
                    }
                }
                // Larger batches are faster, but their records may not fit on the page.
                if page.records.count == before { batch = min(2 * batch, 1000) }
            }
            page.next = scan.position
            return page
        }

        private static func records(in fields: [String: String], at time: UInt64) throws(StoreFailure) -> [ListedRecord]
        {
            let values = fields.sorted { $0.key < $1.key }.map(\.value).filter { RedisStore.isCurrent($0, at: time) }
            let records = values.compactMap { RedisValue.object(in: $0).flatMap(ListedRecord.init(json:)) }
            guard records.count == values.count else {
                throw RedisValue.failure(unreadable: values.count - records.count)
            }
            return records
        }
    }
#endif
