import BINCapture
import BINFormats
import BINMessages

extension PacketFilter {
    enum Comparison: String, CaseIterable {
        case notEqual = "!="
        case atLeast = ">="
        case atMost = "<="
        case same = "=="
        case equal = "="
        case contains = "~"
        case less = "<"
        case greater = ">"
    }

    /// The keys that do not name a field.
    enum PacketKey: String, CaseIterable {
        case capability, message, type, version, layout, length, node, cluster, source, destination, time
    }

    /// One comparison, prepared for many packets.
    final class Term: Sendable {
        let key: String
        let packetKey: PacketKey?
        private let keyBytes: [UInt8]
        /// Whether the term also concerns the Call-ID of a forwarded SIP message.
        let isCallID: Bool
        let comparison: Comparison
        let alternatives: [[UInt8]]
        /// The value as a number. Times are in nanoseconds for the key `time`, otherwise in seconds.
        let number: Int64?
        /// The clock, if the value is a time of day.
        let clock: WallClock?
        /// The alternatives as numbers, dates or UUIDs, for each such form that a field of this name has.
        let values: [FieldForm: [FormValue]]
        /// The alternatives in the form of ``PacketFilter/normalised(_:)``, for the names of messages and numbers.
        let names: [[UInt8]]
        /// Whether a number that differs from ``number`` can match by its digits.
        let matchesDigits: Bool

        init(
            key: String, comparison: Comparison, alternatives: [String], number: Int64?, clock: WallClock? = nil,
            values: [FieldForm: [FormValue]] = [:]
        ) {
            self.key = key
            self.comparison = comparison
            self.alternatives = alternatives.map { Array($0.utf8) }
            self.number = number
            self.clock = clock
            self.values = values
            packetKey = PacketKey(rawValue: key)
            keyBytes = Array(key.utf8)
            isCallID = key == "callid"
            matchesDigits = comparison == .contains || alternatives != number.map { ["\($0)"] }
            names = alternatives.map { Array(PacketFilter.normalised($0).utf8) }
        }

        /// Returns whether the key is the normalised form of a name.
        func concerns(_ name: StaticString) -> Bool {
            name.withUTF8Buffer { bytes in
                // Most names differ in their first letter.
                if let first = bytes.first, (0x61...0x7A).contains(first), first != keyBytes.first { return false }
                if PacketFilter.normalised(ascii: bytes).elementsEqual(keyBytes) { return true }
                let isASCII = bytes.reduce(0, |) < 0x80
                return !isASCII && PacketFilter.normalised(name.description) == key
            }
        }
    }
}
