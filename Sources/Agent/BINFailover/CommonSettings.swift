/// The settings of one node that must be equal on all nodes that have them (FO-11).
package struct CommonSettings: Hashable, Sendable {
    package static let key = Array("failover/settings".utf8)
    /// The maximum length of the value in bytes. The state of a node has room for 16,384.
    private static let longest = 3000

    /// The values by name. Names are phrases such as `the address of the tag vip`.
    private let values: [String: String]

    package init(_ values: [String: String]) { self.values = values }

    /// Reads lines with a name, a tab and a value, and skips all others.
    package init(value: [UInt8]) {
        let lines = String(decoding: value.prefix(Self.longest), as: UTF8.self).split(separator: "\n")
        let pairs = lines.map { $0.split(separator: "\t", maxSplits: 1) }.filter { $0.count == 2 }
        values = Dictionary(pairs.map { (String($0[0]), String($0[1])) }) { $1 }
    }

    package var value: [UInt8] {
        values.sorted { $0.key < $1.key }.reduce(into: []) { bytes, entry in
            let line = "\(entry.key)\t\(entry.value)\n".utf8
            if bytes.count + line.count <= Self.longest { bytes += line }
        }
    }

    /// Returns a sentence for each setting in which nodes differ.
    package static func differences(among nodes: [Int32: CommonSettings]) -> [String] {
        Set(nodes.values.flatMap(\.values.keys)).sorted().compactMap { name in
            let values = nodes.compactMapValues { $0.values[name] }
            let sides = Dictionary(grouping: values.keys.sorted()) { values[$0] ?? "" }.sorted {
                $0.value[0] < $1.value[0]
            }
            let parts = sides.map { "\($0) on node \($1.map(String.init).joined(separator: ", "))" }
            return sides.count > 1 ? "\(name) differs: \(parts.joined(separator: "; "))" : nil
        }
    }
}
