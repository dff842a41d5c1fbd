import BINFormats

/// A change of a shared key that a routing script sends with `raise_event` and `event_datagram` (ST-3).
package struct ScriptWrite: Hashable, Sendable {
    /// The reason why a change is refused. The raw value is a label of a metric.
    package enum Refusal: String, Error, CaseIterable, Sendable {
        case malformed
        case tooLong = "too_long"
        /// The node has no room for another key.
        case full
        /// The changes came faster than they could be applied.
        case overrun
        case foreignUser = "foreign_user"

        /// The reason, as a phrase after "because".
        package var reason: String {
            switch self {
            case .malformed: "its key is missing or reserved, its text is not UTF-8, or its lifetime is not 0 to a year"
            case .tooLong: "its key exceeds \(longest.key) bytes, or its value \(longest.value)"
            case .full: "this node has 10,000 keys, or 4 MiB"
            case .foreignUser: "its sender may not use the management interface of the server"
            case .overrun: "too many have come at once"
            }
        }
    }

    package static let event = "E_SHARED_STATE"
    /// The maximum lengths, in bytes.
    package static let longest = (key: 128, value: 512)
    package static let longestDatagram = 8192
    /// The lifetimes that a key may have, in seconds.
    package static let lifetimes: ClosedRange<Int32> = 1...31_536_000

    package let key: String
    /// Nil deletes the key.
    package let value: String?
    package let lifetime: Duration?

    package init(datagram bytes: [UInt8]) throws(Refusal) {
        guard bytes.count <= Self.longestDatagram else { throw .tooLong }
        guard String(validating: bytes, as: UTF8.self) != nil, let object = try? JSONParser.parse(bytes),
            object["method"]?.string == Self.event, let parameters = object["params"]
        else { throw .malformed }
        func text(_ name: String) -> String? {
            (parameters[name]?.string ?? parameters[name]?.integer.map { "\($0)" }).flatMap { $0.isEmpty ? nil : $0 }
        }
        guard let key = text("key"), let seconds = Int32(text("lifetime") ?? "0"),
            seconds == 0 || Self.lifetimes.contains(seconds)
        else { throw .malformed }
        (self.key, value, lifetime) = (key, text("value"), seconds == 0 ? nil : .seconds(seconds))
        guard Self.fits(Array(key.utf8), Array((value ?? "").utf8)) else { throw .tooLong }
    }

    /// Returns whether a command can carry a key and a value. By default, `mi_http` takes requests of 1,024 bytes (MI-21).
    package static func fits(_ key: [UInt8], _ value: [UInt8]) -> Bool {
        let escaped = (key + value).reduce(0) { $0 + ($1 < 0x20 || $1 == 0x7F ? 6 : $1 == 0x22 || $1 == 0x5C ? 2 : 1) }
        return key.count <= longest.key && value.count <= longest.value && escaped <= 750
            && [key, value].allSatisfy { !$0.contains(0) && String(validating: $0, as: UTF8.self) != nil }
    }
}
