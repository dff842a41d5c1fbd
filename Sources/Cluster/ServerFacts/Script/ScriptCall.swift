/// A call of a function in a route, and what it tells about the work of the server.
struct ScriptCall {
    enum Argument: Equatable {
        case absent
        /// A number or a quoted text, which can contain variables.
        case literal(String)
        /// A variable or an expression.
        case computed
        /// A value that a preprocessor decides, as it is written.
        case placeholder(String)

        var text: String? { if case .literal(let text) = self { text } else { nil } }
        /// The text, unless it has variables.
        var constant: String? { text.flatMap { $0.contains("$") ? nil : $0 } }
    }

    /// The functions that create the table which they name, besides those that save phones.
    private static let lookups: Set = [
        "lookup", "mid_registrar_lookup", "remove", "remove_ip_port", "is_registered", "is_contact_registered",
        "is_ip_registered",
    ]
    private static let profileFunctions: Set = [
        "set_dlg_profile", "unset_dlg_profile", "is_in_profile", "get_profile_size",
    ]
    /// The functions whose arguments tell something.
    static let functions = lookups.union(profileFunctions).union([
        "save", "mid_registrar_save", "t_anycast_replicate", "set_dlg_sharing_tag", "rl_check", "create_dialog",
        "handle_subscribe", "nat_keepalive", "force_send_socket",
    ])

    let function: String
    let arguments: [Argument]

    private subscript(index: Int) -> Argument { index < arguments.count ? arguments[index] : .absent }

    /// The values to add to the settings; nil for one that is unknown.
    var facts: [(key: String, value: String?)] {
        switch function {
        case "save", "mid_registrar_save":
            let tag = self[function == "save" ? 3 : 4]
            return [(ServerSettings.tables, self[0].text), use(tag == .absent ? .untaggedPhones : .taggedPhones)]
                + known(tag.constant, ServerSettings.phoneTags) + known(limitOfSave?.rawValue, ServerSettings.functions)
        case _ where Self.lookups.contains(function): return [(ServerSettings.otherTables, self[0].text)]
        case _ where Self.profileFunctions.contains(function):
            return known(self[0].constant, ServerSettings.usedProfiles)
        case "t_anycast_replicate": return [use(.anycastReplication)]
        case "set_dlg_sharing_tag": return [use(.taggedCalls)] + known(self[0].constant, ServerSettings.callTags)
        case "rl_check":
            let words = arguments.prefix(3).filter { $0 != .absent }.map(\.text)
            let pipe = words.count > 1 && !words.contains(nil) ? words.compactMap(\.self).joined(separator: " ") : nil
            return [use(kindOfPipe)] + known(pipe, ServerSettings.pipes)
        case "create_dialog":
            // The flags are letters up to 3.6, and words from 4.0 on.
            let flags = self[0].constant ?? ""
            let hasWords = flags.contains("-")
            let pings = hasWords ? flags.contains("ping") : flags.contains(where: "PpRr".contains)
            let ends = hasWords ? flags.contains("bye") : flags.contains("B")
            return (pings ? [use(.callPings)] : []) + (ends ? [use(.byeOnTimeout)] : [])
        case "handle_subscribe": return self[1] == .absent ? [use(.untaggedWatchers)] : []
        case "nat_keepalive": return [use(.keepalives)]
        case "force_send_socket": return known(self[0].constant, ServerSettings.chosenSockets)
        default: return []
        }
    }

    /// What the flags of `save` tell about a limit of contacts; nil if they set none.
    private var limitOfSave: ServerSettings.Use? {
        guard self[1] != .absent else { return nil }
        guard let flags = self[1].constant?.lowercased().filter({ !$0.isWhitespace }) else { return .computedSaveFlags }
        // Earlier releases write the flag as `c3`, and later ones as `max-contacts=3`. The number 0 means no limit.
        let numbers = ["c", "max-contacts="].flatMap { flags.ranges(of: $0) }.map {
            flags[$0.upperBound...].prefix(while: \.isNumber)
        }
        return numbers.joined().contains { $0 != "0" } ? .limitedContacts : nil
    }

    private var kindOfPipe: ServerSettings.Use {
        switch self[0] {
        case .literal(let name) where ServerSettings.isSharedPipe(name),
            .placeholder(let name) where ServerSettings.isSharedPipe(name):
            .sharedPipes
        // A variable at the end could supply the suffix, unless it is a part of the message.
        case .literal(let name) where !name.hasSuffix(")"): .localPipes
        default: .computedPipes
        }
    }

    private func use(_ use: ServerSettings.Use) -> (key: String, value: String?) {
        (ServerSettings.functions, use.rawValue)
    }

    private func known(_ value: String?, _ key: String) -> [(key: String, value: String?)] {
        value.map { [(key, $0)] } ?? []
    }
}
