package import BINFormats
import BINWire
import Phrases
package import ServerFacts

/// The rows of a ``SharedList`` on one server at one time.
package struct ListReading: Equatable, Sendable {
    /// The compared fields of each row, by its name.
    package var rows: [String: String] = [:]
    /// Whether each row stands for a group of rows, and has their hash.
    package var isFolded = false
    /// Whether nodes may differ for a good reason, because the server has not shown that the rows are shared.
    package var mayBeLocal = false
    /// Whether the server is known to keep only the rows that it needs, so that there is nothing to compare.
    package var isUnshared = false
    /// Why the rows are unknown, as a phrase after "because".
    package var obstacle: String?
    /// The result of the agent's own comparison with the other agents. Only the first list of a kind of data has one.
    package var verdict: RowVerdict?

    /// The largest number of rows that are compared.
    package static let limit = 20_000
    /// The number of groups in a folded list.
    package static let groups = 32

    package init(obstacle: String? = nil) { self.obstacle = obstacle }

    /// Adds the rows in the result of a command.
    /// - Parameter scope: the partition or collection that the command has named.
    package mutating func add(_ result: JSONValue, of list: SharedList, in scope: String? = nil) {
        add(result, list, path: list.path[...], outer: [], scope)
    }

    private mutating func add(
        _ value: JSONValue, _ list: SharedList, path: ArraySlice<String>, outer: [JSONValue], _ scope: String?
    ) {
        if let elements = value.array {
            for element in elements where element.array == nil { add(element, list, path: path, outer: outer, scope) }
        } else if let member = path.first {
            if let inner = value[member] { add(inner, list, path: path.dropFirst(), outer: [value] + outer, scope) }
        } else if rows.count < Self.limit {
            addRow([value] + outer, list, scope)
        } else {
            obstacle = "the list has more than \(Self.limit) rows"
        }
    }

    private mutating func addRow(_ objects: [JSONValue], _ list: SharedList, _ scope: String?) {
        func text(_ member: String) -> String? {
            objects.lazy.compactMap { $0[member] }.first.map { $0.string ?? $0.text }
        }
        if let (member, values) = list.condition {
            guard let value = text(member), values.isEmpty || values.contains(value) else { return }
        }
        let parts = list.key.compactMap(text) + [scope].compactMap(\.self)
        guard let first = parts.first else { return }
        let name = first + (parts.count > 1 ? " (\(parts.dropFirst().joined(separator: ", ")))" : "")
        let value: String
        switch list.form {
        case .text: value = String(list.fields.compactMap(text).joined(separator: " ").prefix(100))
        case .hash: value = Self.disguise(Array(list.fields.compactMap(text).joined().utf8))
        case .legs:
            let legs = list.fields.flatMap { objects.first?[$0]?.array ?? [] }.count { $0["state"]?.integer == 1 }
            value = legs == 1 ? "1 leg" : "\(legs) legs"
        case .loadedRows:
            let reports = list.fields.flatMap { objects.first?[$0]?.array ?? [] }.map { $0.text(of: "Log") }
            guard let report = reports.last(where: { $0.contains(" loaded (") }) else { return }
            value =
                report.prefix(200).split(separator: ", ").map {
                    $0.split(separator: " ").prefix(2).joined(separator: " ")
                }.listed
        }
        rows[String(name.prefix(300))] = value
    }

    /// Returns the text that stands for a value of the cache. Its hash is so short that many secrets share it.
    private static func disguise(_ value: [UInt8]) -> String {
        let hash = FNVHash(value).value
        return (isCounter(value) ? number : "text") + " #" + String((hash ^ hash >> 32) & 0xFFFF, radix: 16)
    }

    private static let number = "number"

    /// Returns whether `cache_add` can have made a value of the cache. Servers do not replicate that function (CD-2).
    package static func isCounter(_ value: some Collection<UInt8>) -> Bool {
        let digits = value.dropFirst(value.first == UInt8(ascii: "-") ? 1 : 0)
        return (1...10).contains(digits.count) && digits.allSatisfy { (0x30...0x39).contains($0) }
    }

    /// Returns the same for the value of a row in a list of hashes.
    package static func isCounter(disguised value: String) -> Bool { value.hasPrefix(number) }

    /// The same list in a size that fits a message, whatever its length.
    package var folded: ListReading {
        guard !isFolded else { return self }
        var sums = [UInt64](repeating: 0, count: Self.groups)
        for (name, value) in rows {
            var hash = FNVHash(name.utf8)
            let group = Int((hash.value >> 16) % UInt64(Self.groups))
            hash.combine(value.utf8)
            sums[group] &+= hash.value
        }
        var result = self
        result.isFolded = true
        result.rows = Dictionary(uniqueKeysWithValues: sums.enumerated().map { ("\($0)", String($1, radix: 36)) })
        return result
    }
}
