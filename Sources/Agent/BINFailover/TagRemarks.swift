package import BINMessages

/// The reasons that a node gives for the state of its tags, so that each node can show them (FO-11).
package struct TagRemarks: Hashable, Sendable {
    package enum Kind: String, Sendable {
        /// Why the node does not take a tag without an owner, as a phrase after "because".
        case cannot
        /// Why it last lost the tag, in the same form.
        case lost
        /// The trunks of the tag that its server has not registered.
        case trunks
    }

    package struct Remark: Hashable, Sendable {
        package var kind: Kind
        package var tag: WireName
        package var text: String
        /// The Unix time of the event in seconds; 0 for a state.
        package var time: Int64

        package init(_ kind: Kind, _ tag: WireName, _ text: String, time: Int64 = 0) {
            (self.kind, self.tag, self.text, self.time) = (kind, tag, text, time)
        }
    }

    package static let key = Array("failover/remarks".utf8)
    /// The maximum length of the value in bytes. The state of a node has room for 16,384.
    private static let longest = 4000

    private let remarks: [Remark]

    /// - Parameter remarks: the most important ones first.
    package init(_ remarks: [Remark]) { self.remarks = remarks }

    /// Reads lines with a kind, a time, a tag and a text between tabs, and skips all others.
    package init(value: [UInt8]) {
        remarks = value.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let words = line.split(separator: UInt8(ascii: "\t"), maxSplits: 3, omittingEmptySubsequences: false)
            let texts = words.map { String(decoding: $0, as: UTF8.self) }
            guard words.count == 4, let kind = Kind(rawValue: texts[0]), let time = UInt32(texts[1]) else { return nil }
            return Remark(kind, WireName(bytes: Array(words[2])), texts[3], time: Int64(time))
        }
    }

    package subscript(kind: Kind, tag: WireName) -> Remark? { remarks.first { $0.kind == kind && $0.tag == tag } }

    package var value: [UInt8] {
        var value: [UInt8] = []
        for remark in remarks {
            let text = remark.text.utf8.map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: " ") : $0 }
            let line = Array("\(remark.kind.rawValue)\t\(remark.time)\t".utf8) + remark.tag.bytes + [9] + text + [10]
            if value.count + line.count <= Self.longest { value += line }
        }
        return value
    }
}
