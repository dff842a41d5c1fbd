import BINMessages
import BINWire

/// What a change of a contact or a call is about, as hashes that all agents compute alike (PG-18).
struct ChangeIdentity: Sendable {
    /// The hash of the record's id.
    let record: Int
    /// The hash of the record's id, of its version, and of whether it ends.
    let event: Int

    private static let keys = KeyedHash(seed: 0)

    /// Returns nil for marks and counters.
    init?(_ change: ClusterChange) {
        guard let (bytes, idLength) = Self.fields(of: change) else { return nil }
        record = unsafe Int(truncatingIfNeeded: Self.keys.longHash(bytes.span.bytes.extracting(0..<idLength), salt: 0))
        event = unsafe Int(truncatingIfNeeded: Self.keys.longHash(bytes.span.bytes, salt: 1))
    }

    fileprivate static func text(of change: ClusterChange) -> String? {
        guard let bytes = fields(of: change)?.bytes else { return nil }
        return [UInt64(1), 2].map { salt in
            let digits = unsafe String(keys.longHash(bytes.span.bytes, salt: salt), radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }.joined()
    }

    /// Returns only fields that servers pass on unchanged.
    private static func fields(of change: ClusterChange) -> (bytes: [UInt8], idLength: Int)? {
        var bytes: [UInt8] = []
        let idLength: Int
        switch change.record {
        case .contact(let contact)?:
            let (texts, record) = (contact.texts, contact.record)
            bytes.reserveCapacity(texts.count + 32)
            for text in [record.domain, record.aor, record.contact, record.callID] {
                bytes.put(text.length)
                unsafe texts.bytes(of: text).withUnsafeBytes { unsafe bytes.append(contentsOf: $0) }
            }
            idLength = bytes.count
            bytes.put(record.cseq)
            bytes.put(record.expires)
        case .dialog(let call)?:
            let state = call.state
            bytes.put(state.hashID)
            for text in [state.callID, state.toTag] { bytes.put(bytes: call.bytes(text)) }
            idLength = bytes.count
            // A call ends once, whichever version of it a server had.
            guard !change.isEnd else { break }
            for number in [state.state, state.caller.generatedCSeq, state.callee.generatedCSeq] { bytes.put(number) }
            for text in [state.caller.cseq, state.callee.cseq] { bytes.put(bytes: call.bytes(text)) }
            for variable in call.variables.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
                for text in [variable.name, variable.value] { bytes.put(bytes: text) }
            }
        default: return nil
        }
        bytes.append(change.isEnd ? 1 : 0)
        return (bytes, idLength)
    }
}

extension ClusterChange {
    /// The id of a change of a contact or a call, which is the same on all agents.
    package var eventID: String? { ChangeIdentity.text(of: self) }
}
