package import BINMessages
import BINWire

extension DialogStore {
    /// Returns a listed dialog with the fields of its stored copy that lists do not show (MI-11 to MI-13).
    /// - Parameter release: the release of the server that listed it.
    package func completing(_ listed: Dialog, of release: Release?) -> Dialog {
        // Old releases give a dialog a number of their own (DL-18).
        let hasOwnNumber = DialogRules(release ?? .newest).lookUp != .id
        var dialog = listed
        for serial in serialsByCallID[Array(listed.bytes(listed.state.callID))] ?? [] {
            guard let known = dialogs[serial], hasOwnNumber || known.state.hashID == listed.state.hashID,
                dialog.takeBranch(of: known)
            else { continue }
            dialog.keepState(of: known)
            dialog.keepContext(of: known)
            if known.listing == nil { dialog.listing = nil }
            break
        }
        return dialog
    }
}

extension Dialog {
    /// The variables that a server removes after it has received them, although they stay a part of the call.
    private static let consumedVariables = [Array("_rtp_relay_ctx_".utf8)]

    fileprivate mutating func keepState(of known: Dialog) {
        // These never change, or no list has them. Lists have the address of a socket instead of its tag.
        let kept: [WritableKeyPath<DialogState, Text>] = [
            \.caller.socket, \.callee.socket, \.caller.advertisedContact, \.callee.advertisedContact,
            \.mangledFromURI, \.mangledToURI, \.onAnswerRoute, \.onTimeoutRoute, \.onHangupRoute,
        ]
        for field in kept where !known.state[keyPath: field].isEmpty {
            let text = known.bytes(known.state[keyPath: field])
            state[keyPath: field] = Text(texts.count..<texts.count + text.count)
            texts += text
        }
        let old = known.state
        (state.hashID, state.flags, state.moduleFlags) = (old.hashID, old.flags, old.moduleFlags)
        (state.optionsPingInterval, state.reInvitePingInterval) = (old.optionsPingInterval, old.reInvitePingInterval)
        (state.caller.generatedCSeq, state.callee.generatedCSeq) = (old.caller.generatedCSeq, old.callee.generatedCSeq)
        if listing?.hasUserFlags == false { state.userFlags = old.userFlags }
        if (Int64(state.timeout) - Int64(old.timeout)).magnitude <= ContactStore.listTolerance {
            state.timeout = old.timeout
        }
    }

    fileprivate mutating func keepContext(of known: Dialog) {
        unreadableProfiles = known.unreadableProfiles
        guard listing?.hasContext == true else { return (variables, links) = (known.variables, known.links) }
        // The text of a value is ambiguous, and the bytes of a packet are exact.
        let exact = Dictionary(known.variables.map { ($0.name, $0) }) { first, _ in first }
        variables = variables.map { listed in
            guard let old = exact[listed.name] else { return listed }
            // A list does not show the number of an unknown type, and may show its value like that of a known one.
            guard old.isReadable else { return old }
            guard old.type == listed.type else { return listed }
            return old == listed || ListedValue.text(of: old.value) == ListedValue.text(of: listed.value) ? old : listed
        }
        for name in Self.consumedVariables where !variables.contains(where: { $0.name == name }) {
            if let old = exact[name] { variables.append(old) }
        }
        variables += known.variables.filter(\.isRest)
        // A server lists no suffix, and may have profiles that differ only in it.
        let suffixes = Dictionary(grouping: known.links) { [$0.profile, $0.value] }
        var seen: Set<ProfileLink> = []
        links = links.flatMap { suffixes[[$0.profile, $0.value]] ?? [$0] }.filter { seen.insert($0).inserted }
    }
}
