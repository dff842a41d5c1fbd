package import BINAnalysis
package import BINFormats

extension Takeover {
    package var json: JSONValue {
        [
            "node": .of(node), "of": .array(subjects.map { .string($0) }), "state": .string(state.rawValue),
            "reason": reason.map { .string($0) } ?? .null,
        ]
    }
}
