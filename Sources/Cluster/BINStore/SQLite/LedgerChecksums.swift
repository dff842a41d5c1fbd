import BINWire

/// The checksums in the log of an agent (HE-11). SQLite notices damage only in the structure of a file, not in its content.
enum LedgerChecksums {
    /// The names of the values that have the checksum of the other values, and the numbers of the first and the last row.
    static let (ofValuesName, rowsName) = ("checksum", "rows")

    static func ofRow(_ number: Int64, forgotten: [UInt8], entries: [UInt8]) -> Int64 {
        crc(of: "\(number) \(crc(of: forgotten)) \(crc(of: entries))")
    }

    /// Leaves out the time on the wall clock. Anybody can set that clock, so no entry depends on it.
    static func ofValues(_ values: [String: String]) -> String {
        let covered = values.filter { $0.key != ofValuesName && $0.key != "unix-time" }
        return "\(crc(of: covered.sorted { $0.key < $1.key }.map { "\($0)=\($1)\n" }.joined()))"
    }

    private static func crc(of text: String) -> Int64 { crc(of: Array(text.utf8)) }

    private static func crc(of bytes: [UInt8]) -> Int64 {
        bytes.isEmpty ? 0 : Int64(DeflateChecksums.crc32(bytes.span.bytes))
    }
}
