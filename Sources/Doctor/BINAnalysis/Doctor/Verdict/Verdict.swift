import Phrases
import ServerFacts

/// The ledger of a diagnosis: each node, direction of a link, capability and configuration with its state and evidence.
package struct Verdict: Sendable {
    package enum State: String, CaseIterable, Sendable {
        case works, broken
        case unchecked = "not-checked"
    }

    package enum Kind: String, CaseIterable, Sendable { case node, link, capability, settings }

    /// The kind of evidence that a capability works, the strongest first.
    package enum Proof: String, CaseIterable, Sendable { case data, packets, settings }

    package struct Entry: Sendable {
        package let kind: Kind
        package var place: Finding.Place
        package let state: State
        /// The proof, the summary of a finding, or the reason why nothing is known.
        package let evidence: String
        package var proof: Proof?
        /// Whether a wider blind spot already tells why the entry is not checked.
        package var isImplied = false

        package init(_ kind: Kind, _ place: Finding.Place, _ state: State, _ evidence: String, proof: Proof? = nil) {
            (self.kind, self.place, self.state, self.evidence, self.proof) = (kind, place, state, evidence, proof)
        }

        /// The subject in a table, such as `link 1 → 2`.
        package var subject: String {
            let node = place.node.map { "node \($0)" } ?? "a node"
            let text =
                switch kind {
                case .node: node
                case .link: "link \(place.link?.description ?? "")"
                case .capability: "\(SharedData.noun(of: place.capability ?? "")) on \(node)"
                case .settings: "settings of \(node)"
                }
            return text + (place.cluster.map { " in cluster \($0)" } ?? "")
        }
    }

    package var entries: [Entry]

    package init(_ entries: [Entry] = []) { self.entries = entries }

    /// What is shown to work and how, and what was not compared, as sentences.
    package var summary: String {
        let nodes = Self.working(entries.filter { $0.kind == .node }) { $0.place.node }
        let links = Self.working(entries.filter { $0.kind == .link }) { $0.place.link.map { min($0, $0.reversed) } }
        let capabilities = Dictionary(grouping: entries.filter { $0.kind == .capability }) { $0.place.capability ?? "" }
        // The weakest proof on any node counts.
        let proofs = capabilities.mapValues { entries in
            entries.allSatisfy { $0.state == .works }
                ? Proof.allCases.last { proof in entries.contains { $0.proof == proof } } : nil
        }
        func nouns(_ isWanted: (Proof?) -> Bool) -> [String] {
            CapabilityRank.sorted(proofs.filter { isWanted($1) }.keys).map(SharedData.noun)
        }
        let settings = entries.filter { $0.kind == .settings }
        let hasSettings = !settings.isEmpty && settings.allSatisfy { $0.state == .works }
        let parts: [(title: String, names: [String])] = [
            (
                "Shown to work",
                (nodes.isEmpty ? [] : [Self.names(nodes)]) + (links.isEmpty ? [] : [ObservedCluster.phrase(links)])
            ),
            ("Compared", nouns { $0 == .data } + (hasSettings ? ["settings"] : [])),
            ("Seen in packets, but not compared", nouns { $0 == .packets }),
            ("Not compared", nouns { $0 == nil || $0 == .settings } + (hasSettings ? [] : ["settings"])),
        ]
        return parts.filter { !$0.names.isEmpty }.map {
            "\($0.title): \($0.names.joined(separator: $0.title.hasPrefix("Shown") ? "; " : ", "))."
        }.joined(separator: " ")
    }

    /// Returns the entries of some kinds that are not checked, as phrases after "not checked".
    package func blindSpots(of kinds: Set<Kind>) -> [String] {
        let open = entries.filter { $0.state == .unchecked && !$0.isImplied && kinds.contains($0.kind) }
        let groups = Dictionary(grouping: open) { [$0.kind.rawValue, $0.place.capability ?? "", $0.evidence] }
        return groups.values.map { group in
            let nodes = Self.names(Set(group.compactMap(\.place.node)).sorted())
            let subject =
                switch group[0].kind {
                case .node: nodes
                case .link:
                    ObservedCluster.phrase(
                        Set(group.compactMap { $0.place.link.map { min($0, $0.reversed) } }).sorted())
                case .capability: "the \(SharedData.noun(of: group[0].place.capability ?? "")) on \(nodes)"
                case .settings: "the settings of \(nodes)"
                }
            return "\(subject), because \(group[0].evidence)"
        }.sorted()
    }

    private static func working<Key: Hashable & Comparable>(_ entries: [Entry], by key: (Entry) -> Key?) -> [Key] {
        Dictionary(grouping: entries, by: key).filter { $1.allSatisfy { $0.state == .works } }.keys.compactMap(\.self)
            .sorted()
    }

    private static func names(_ nodes: [Int32]) -> String {
        nodes.isEmpty ? "a node" : "node\(nodes.count > 1 ? "s" : "") " + nodes.map(String.init).listed(atMost: 8)
    }
}
