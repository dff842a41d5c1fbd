import FoundationEssentials

/// The text of a configuration file, in which single keys can be set. All other lines and comments stay as they are.
package struct ConfigurationText: Sendable {
    private var lines: [String]
    private let lineEnd: String
    /// The lines that the changes have added and removed, each after `+` or `-`.
    package private(set) var changes: [String] = []

    package init(_ bytes: [UInt8]) throws(ProvisioningError) {
        guard let text = String(bytes: bytes, encoding: .utf8) else { throw ProvisioningError("the file is not UTF-8") }
        lineEnd = text.contains("\r\n") ? "\r\n" : "\n"
        lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }.map(String.init)
        if lines.last == "" { lines.removeLast() }
        _ = try settings
    }

    package var bytes: [UInt8] { Array(lines.map { $0 + lineEnd }.joined().utf8) }

    private var isBlank: Bool { !lines.contains(where: Self.hasContent) }

    package var settings: Provisioning {
        get throws(ProvisioningError) { isBlank ? Provisioning() : try Provisioning(yaml: bytes) }
    }

    private var document: YAMLValue? { try? YAMLReader.document(bytes) }

    package func has(_ key: String) -> Bool { document?[key] != nil }

    private static func hasContent(_ line: String) -> Bool {
        !line.hasPrefix("---") && line.first { !$0.isWhitespace }.map { $0 != "#" } == true
    }

    private static func indent(of line: String) -> Int { line.prefix { $0 == " " }.count }

    /// Sets a key at the top of the file, or below one that is there.
    /// - Parameter value: the text after the colon, and any further lines with their relative indentation.
    package mutating func set(_ key: String, below parent: String? = nil, to value: [String]) throws(ProvisioningError)
    {
        let first = value.first.map { $0.isEmpty ? "" : " \($0)" } ?? ""
        let block = ["\(key):\(first)"] + value.dropFirst()
        let refusal = ProvisioningError(
            "the layout of the file does not allow a change; add this \(parent.map { "below '\($0):' " } ?? "")by hand: "
                + block.joined(separator: " "))
        if let parent, !has(parent) { return try set(parent, to: [""] + block.map { "  " + $0 }) }
        let owner = parent == nil ? document : parent.flatMap { document?[$0] }
        var (range, depth) = (lines.count..<lines.count, 0)
        if let line = owner?[key]?.keyLine {
            range = try extent(ofKey: key, at: line, otherwise: refusal)
            depth = Self.indent(of: lines[range.lowerBound])
        } else if let owner, let last = owner.keys.last, let line = owner[last]?.keyLine {
            let sibling = try extent(ofKey: last, at: line, otherwise: refusal)
            depth = Self.indent(of: lines[sibling.lowerBound])
            if parent != nil { range = sibling.upperBound..<sibling.upperBound }
        } else if let parent, let line = owner?.keyLine {
            let empty = try extent(ofKey: parent, at: line, otherwise: refusal)
            depth = Self.indent(of: lines[empty.lowerBound]) + 2
            range = empty.upperBound..<empty.upperBound
        }
        let added = block.map { String(repeating: " ", count: depth) + $0 }
        var changed = self
        changed.lines.replaceSubrange(range, with: added)
        guard (parent == nil ? changed.document : parent.flatMap { changed.document?[$0] })?[key] != nil else {
            throw refusal
        }
        changed.changes += lines[range].map { "- \($0)" } + added.map { "+ \($0)" }
        self = changed
    }

    /// Returns the lines of a key and its value. Throws an error unless the key begins its line.
    private func extent(ofKey key: String, at line: Int, otherwise refusal: ProvisioningError) throws(ProvisioningError)
        -> Range<Int>
    {
        let start = line - 1
        guard lines.indices.contains(start), lines[start].drop(while: { $0 == " " }).hasPrefix(key),
            lines.first(where: Self.hasContent)?.drop(while: \.isWhitespace).hasPrefix("{") != true
        else { throw refusal }
        let depth = Self.indent(of: lines[start])
        var end = start + 1
        for index in lines.indices.dropFirst(end) where Self.hasContent(lines[index]) {
            // The entries of a list may begin in the column of its key.
            let indent = Self.indent(of: lines[index])
            guard indent > depth || indent == depth && lines[index].dropFirst(indent).hasPrefix("-") else { break }
            end = index + 1
        }
        return start..<end
    }
}
