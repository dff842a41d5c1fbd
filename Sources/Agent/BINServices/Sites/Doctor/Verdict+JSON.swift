package import BINAnalysis
package import BINFormats
import ManagementProtocol

extension Verdict {
    package var json: JSONValue { .array(entries.map(\.json)) }

    /// Reads the result of ``json``. Entries of a later version are left out.
    package init(json: JSONValue?) {
        self.init(
            (json?.array ?? []).compactMap { item in
                guard let kind = Kind(rawValue: item.text(of: "kind")),
                    let state = State(rawValue: item.text(of: "state"))
                else { return nil }
                var entry = Entry(kind, Finding.Place(json: item["where"] ?? .null), state, item.text(of: "evidence"))
                (entry.proof, entry.isImplied) = (
                    Proof(rawValue: item.text(of: "proof")), item["implied"] == .bool(true)
                )
                return entry
            })
    }
}

extension Verdict.Entry {
    package var json: JSONValue {
        [
            "kind": .string(kind.rawValue), "where": place.json, "subject": .string(subject),
            "state": .string(state.rawValue),
            "evidence": .string(evidence), "proof": proof.map { .string($0.rawValue) } ?? .null,
            "implied": .bool(isImplied),
        ]
    }
}
