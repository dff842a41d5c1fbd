import BINMessages

/// A bug of OpenSIPS that harms a cluster. The file `known-bugs.txt` lists them.
struct KnownBug: Hashable, Sendable {
    enum Effect: String, Sendable { case crash, hang, loss }

    /// The releases of one branch that have the bug.
    struct Branch: Hashable, Sendable {
        let first: Release
        /// Nil if no release of the branch has the fix.
        let fixed: Release?

        func contains(_ release: Release) -> Bool {
            guard (release.major, release.minor) == (first.major, first.minor), release >= first else { return false }
            return fixed.map { release < $0 } ?? true
        }
    }

    let effect: Effect
    /// The modules that must be loaded, and the mode of `usrloc` as `mode=NAME`.
    let conditions: Set<String>
    /// The issue of OpenSIPS, if there is one, and the commit of the fix.
    let references: [String]
    let branches: [Branch]
    let sentence: String

    static let lines = String(decoding: PackageResources.known_bugs_txt, as: UTF8.self).split(separator: "\n").filter {
        !$0.hasPrefix("#")
    }
    /// The day up to which the history of OpenSIPS was read.
    static let date = String(lines.first?.dropFirst("date ".count) ?? "")
    static let all = lines.dropFirst().compactMap(KnownBug.init)

    init?(_ line: Substring) {
        let fields = line.split(separator: " | ").map { $0.split(separator: " ").map(String.init) }
        guard fields.count == 5, let effect = Effect(rawValue: fields[0].joined()) else { return nil }
        (self.effect, conditions, references, sentence) = (
            effect, Set(fields[1]), fields[2], fields[4].joined(separator: " ")
        )
        branches = fields[3].compactMap { range in
            let ends = range.split(separator: "-").compactMap { Release($0) }
            return ends.first.map { Branch(first: $0, fixed: ends.dropFirst().first) }
        }
        guard branches.count == fields[3].count else { return nil }
    }

    /// Returns the first release after a faulty one that does not have the bug; nil if none is known.
    ///
    /// The table can name releases that are later than `Release.known`.
    func fix(for release: Release) -> Release? {
        let later = (Release.known + branches.compactMap(\.fixed)).filter { $0 > release && !$0.isInDevelopment }
        return later.filter { candidate in !branches.contains { $0.contains(candidate) } }.min()
    }

    /// Returns the bug with its source and its fix, as sentences.
    func description(for release: Release) -> String {
        let source = references.map { $0.hasPrefix("#") ? "issue \($0.dropFirst())" : "commit \($0)" }.joined(
            separator: ", ")
        return "\(sentence) \(fix(for: release).map { "Fixed in \($0)" } ?? "No release has the fix") (\(source))."
    }
}
