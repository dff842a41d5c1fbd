/// Chooses for each record the server that is right: the one that serves it (HE-54).
package struct ServingChoice: Sendable {
    let present: Present
    let format: RecordPackets
    /// The Unix time at which the servers were equal; nil if that is unknown.
    let equalAt: Int64?

    /// The seconds by which the clocks of the servers may differ.
    private static let skew: Int64 = 3

    /// Returns nil if no server is known to be right.
    /// - Parameter forms: the record on each server that has been read; nil on those that lack it.
    func rightServer(among forms: [Int32: RecordVersion?]) -> Int32? {
        let held = forms.compactMapValues(\.self)
        guard let (holder, latest) = held.max(by: { ($0.value.sequence, $1.key) < ($1.value.sequence, $0.key) }) else {
            return nil
        }
        let call = format.call(latest)
        let serving = present.serving(tag: call?.tag)
        guard serving.count != 1 else { return forms[serving[0]] == nil ? nil : serving[0] }
        guard let equalAt, latest.kind != .gateway else { return nil }
        let lacking = forms.keys.filter { held[$0] == nil }.min()
        let isNew = call?.start ?? latest.modified >= equalAt - Self.skew
        if lacking == nil || isNew { return holder }
        // Each server had the record then, so it has ended at one that lacks it. Only active servers lose it for that reason.
        return latest.kind == .contact && present.isActive ? lacking : nil
    }
}
