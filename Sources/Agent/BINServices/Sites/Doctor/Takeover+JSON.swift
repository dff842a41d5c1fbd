package import BINAnalysis
package import BINFormats
import ManagementProtocol

extension Takeover {
    package var json: JSONValue {
        func list(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
        return [
            "node": .of(node), "of": list(subjects), "state": .string(state.rawValue),
            "reason": reason.map { .string($0) } ?? .null, "summary": .string(sentence),
            "survives": list(outlook.survivors), "lost": list(outlook.losses), "notChecked": list(outlook.unchecked),
        ]
    }

    package init?(json: JSONValue) {
        func list(_ name: String) -> [String] { (json[name]?.array ?? []).compactMap(\.string) }
        guard let node = json["node"]?.int32 else { return nil }
        self.init(
            node: node, subjects: list("of"), state: json["state"]?.string.flatMap(State.init) ?? .unproved,
            reason: json["reason"]?.string,
            outlook: TakeoverOutlook(survivors: list("survives"), losses: list("lost"), unchecked: list("notChecked")))
    }
}
