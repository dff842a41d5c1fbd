/// A prediction of how one release understands the messages of another, computed from the ``Message`` declarations.
package struct Compatibility: Sendable {
    /// The result for one message, from harmless to harmful.
    package enum Verdict: String, Hashable, Sendable, CaseIterable {
        /// The receiver reads all fields of the message correctly.
        case works
        /// The receiver ignores some fields, or interprets them differently.
        case loses
        /// The receiver drops the message, without harm.
        case dropped
        /// The receiver reads wrong values, because it expects other fields at these positions.
        case corrupts

        /// The rank of the verdict, from 0 (``works``) to 3 (``corrupts``).
        var severity: Int { Verdict.allCases.firstIndex(of: self) ?? 0 }
    }

    /// The result for one message that one release sends to another.
    package struct Entry: Hashable, Sendable {
        /// The name of the capability in the sender's release.
        package let capability: String
        package let message: String
        package let from: Release
        package let to: Release
        package let verdict: Verdict
        /// The reason for the result; empty if the message works.
        package let detail: String
        /// Whether the message works unless it has a Boolean dialog variable.
        package var losesOnlyBooleans = false
    }

    /// The results for every message that the sender's release has, in the order of the declarations.
    package let entries: [Entry]

    package init(from sender: Release, to receiver: Release) {
        let catalogue = Catalogue.declared
        let sent = catalogue.roles(in: sender)
        let known = catalogue.roles(in: receiver)
        let sameFraming = sender.framing == receiver.framing
        var entries: [Entry] = []
        var isChunk: [Bool] = []
        for role in sent {
            var judged = Compatibility.judge(role, known, receiver)
            if !sameFraming { judged = (.dropped, "the two releases frame packets differently") }
            let losesBooleans = sender.hasBooleanVariables && !receiver.hasBooleanVariables
            let booleanLoss = losesBooleans && judged.verdict == .works ? Compatibility.booleanLoss(in: role) : nil
            if let booleanLoss { judged = (.loses, booleanLoss) }
            let entry = Entry(
                capability: role.identity.capability, message: role.message, from: sender, to: receiver,
                verdict: judged.verdict, detail: judged.detail, losesOnlyBooleans: booleanLoss != nil)
            // Layouts of the same message share one entry, which shows the worst result.
            let same = entries.firstIndex { $0.capability == entry.capability && $0.message == entry.message }
            if let same {
                if entry.verdict.severity > entries[same].verdict.severity { entries[same] = entry }
            } else {
                entries.append(entry)
                isChunk.append(role.identity.type == nil)
            }
        }
        // A receiver can read sync chunks only if it can read the sync packet.
        let sync = entries.first { $0.capability == "clusterer-extra" && $0.message == "SYNC" }
        self.entries = zip(entries, isChunk).map { entry, isChunk in
            guard isChunk, let sync, sync.verdict == .dropped || sync.verdict == .corrupts else {
                return entry
            }
            return Entry(
                capability: entry.capability, message: entry.message, from: sender, to: receiver, verdict: sync.verdict,
                detail: "in a sync packet: \(sync.detail)")
        }
    }

    /// Compares the fields of a sent message with the fields that the receiver expects.
    private static func judge(
        _ role: MessageRole, _ known: [MessageRole], _ receiver: Release
    ) -> (verdict: Verdict, detail: String) {
        let sameCapability = known.filter { $0.identity.capability == role.identity.capability }
        guard !sameCapability.isEmpty else { return (.dropped, "\(receiver) does not know the capability") }
        let candidates = sameCapability.filter { $0.identity.type == role.identity.type }
        guard let other = candidates.first else {
            return (.dropped, "\(receiver) does not know type \(role.identity.type.map { "\($0)" } ?? "of sync chunk")")
        }
        // Several messages can have the same type. The receiver is assumed to expect the message that was sent.
        let taken =
            candidates.first { $0.declaration == role.declaration } ?? candidates.first { $0.message == role.message }
        guard let taken else {
            return other.reading(role.identity.version) == nil
                ? (.dropped, refusal(role, receiver)) : (.corrupts, "\(receiver) takes it for \(other.message)")
        }
        guard let read = taken.reading(role.identity.version) else { return (.dropped, refusal(role, receiver)) }
        return FieldComparison.compare(written: role.fields, read: read)
    }

    /// Returns what a release without Boolean variables loses of a message (DL-48); nil if the message has no variables.
    private static func booleanLoss(in role: MessageRole) -> String? {
        if role.fields.contains(where: { $0.meaning == .valueType }) { return "a Boolean variable" }
        let hasVariables = role.fields.contains { $0.meaning == .typedVariables }
        return hasVariables ? "a Boolean variable, and all variables after it" : nil
    }

    private static func refusal(_ role: MessageRole, _ receiver: Release) -> String {
        let version = role.identity.version.map { "version \($0)" } ?? "a packet without version"
        return "\(receiver) does not accept \(version)"
    }
}
