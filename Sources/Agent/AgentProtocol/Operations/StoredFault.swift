import BINFormats
import ManagementProtocol

/// The reason why a file of an agent cannot be used.
package enum StoredFault: Error, Hashable, Sendable {
    case damaged
    case laterVersion(Int32)
}

extension JSONValue {
    /// The end of the year 9999, in seconds since 1970. Later times are refused, so that sums cannot overflow.
    static let latestTime: Int64 = 253_402_300_800

    /// Parses an object that names its format and version.
    init(_ bytes: [UInt8], format: String, version: Int32) throws(StoredFault) {
        guard let object = try? JSONParser.parse(bytes), object.text(of: "format") == format,
            let found = object["version"]?.int32, found > 0
        else { throw .damaged }
        guard found <= version else { throw .laterVersion(found) }
        self = object
    }

    /// The value as seconds since 1970.
    var unixTime: Int64? { integer.flatMap { (0...Self.latestTime).contains($0) ? $0 : nil } }
}

extension String {
    /// Returns the longest beginning that has at most so many bytes.
    func prefix(bytes limit: Int) -> String {
        var rest = limit
        return String(
            unicodeScalars.prefix { scalar in
                rest -= scalar.utf8.count
                return rest >= 0
            })
    }
}
