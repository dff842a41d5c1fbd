#if SQLite
    import BINMessages
    import SQLiteFile

    /// The column `dlg_id`, whose upper half depends on the number of hash buckets of a server (DL-4).
    ///
    /// Packets carry only the lower half, so followers assume 4096 buckets. A server drops each row whose bucket
    /// differs from its own result.
    enum DialogIDs {
        /// Returns an id with the bucket of a Call-ID in a table of `buckets`.
        static func id(_ id: UInt64, callID: [UInt8], buckets: UInt32) -> UInt64 {
            UInt64(KeyHash.hash(callID.span.bytes) & (buckets - 1)) << 32 | id & 0xFFFF_FFFF
        }

        /// Returns the smallest number of buckets that gives the stored dialogs their ids; nil if the default does, or none.
        static func buckets(in database: Database) throws -> UInt32? {
            var sizes: [UInt32] = (0...30).map { 1 << $0 }
            try database.forEachRow(of: "SELECT dlg_id, callid FROM dialog") { row in
                let (stored, callID) = (UInt64(bitPattern: row.integer("dlg_id") ?? 0), row.bytes("callid"))
                sizes.removeAll { id(stored, callID: callID, buckets: $0) != stored }
                return !sizes.isEmpty
            }
            return sizes.contains(4096) ? nil : sizes.first
        }

        /// Gives the stored and the swept dialogs their ids in a table of `buckets`.
        /// - Returns: the changed ids, by the former ones.
        @discardableResult
        static func renumber(for buckets: UInt32, _ database: Database) throws -> [Int64: Int64] {
            var ids: [Int64: Int64] = [:]
            for table in ["dialog", SweptRows.dialogs] {
                var moves: [(row: Int64, id: Int64)] = []
                try database.forEachRow(of: "SELECT rowid AS place, dlg_id, callid FROM \(table)") { row in
                    guard let place = row.integer("place"), let old = row.integer("dlg_id") else { return true }
                    let new = Int64(id(UInt64(bitPattern: old), callID: row.bytes("callid"), buckets: buckets))
                    guard new != old else { return true }
                    moves.append((place, new))
                    if table == "dialog" { ids[old] = new }
                    return true
                }
                // The new id of a row can be the old one of another, so all rows take a negative id first.
                for (row, id) in moves {
                    try database.run("UPDATE OR REPLACE \(table) SET dlg_id = ? WHERE rowid = ?", ~id, row)
                }
                guard !moves.isEmpty else { continue }
                try database.run("UPDATE OR REPLACE \(table) SET dlg_id = ~dlg_id WHERE dlg_id < 0")
            }
            return ids
        }
    }
#endif
