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

        /// Gives the stored and the swept dialogs their ids in a table of `buckets`.
        static func renumber(for buckets: UInt32, _ database: Database) throws {
            for table in ["dialog", SweptRows.dialogs] {
                var moves: [(row: Int64, id: Int64)] = []
                try database.forEachRow(of: "SELECT rowid AS place, dlg_id, callid FROM \(table)") { row in
                    guard let place = row.integer("place"), let old = row.integer("dlg_id") else { return true }
                    let new = Int64(id(UInt64(bitPattern: old), callID: row.bytes("callid"), buckets: buckets))
                    if new != old { moves.append((place, new)) }
                    return true
                }
                // The new id of a row can be the old one of another, so all rows take a negative id first.
                for (row, id) in moves {
                    try database.run("UPDATE OR REPLACE \(table) SET dlg_id = ? WHERE rowid = ?", ~id, row)
                }
                guard !moves.isEmpty else { continue }
                try database.run("UPDATE OR REPLACE \(table) SET dlg_id = ~dlg_id WHERE dlg_id < 0")
            }
        }
    }
#endif
