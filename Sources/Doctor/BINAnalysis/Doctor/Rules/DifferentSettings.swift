import BINMessages

extension DiagnosticRule {
    static let differentSettings: Self = Self(
        "different-settings", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        needsRestart: true,
        explanation: """
            Nodes differ in a setting that must be equal. Configuration files show all such settings. Packets show \
            only some: the location table and socket of phones, whether a profile has values, the algorithm of a pipe, \
            and the interval of counters.

            A node drops phones whose location table its script does not name. If a profile has values on only some \
            servers, those servers crash when they receive a count without a value. Counters that are sent too seldom \
            expire between updates, so limits admit too much traffic.

            Compare the configurations, and restart the node that differs. The doctor cannot tell which value is \
            right.
            """
    ) { cluster in
        let guests = cluster.guests
        return cluster.settings.values.sorted { $0.key < $1.key }.compactMap { subject, nodes in
            // A node that has shown several values may have all of them, or was changed meanwhile.
            guard nodes.values.allSatisfy({ $0.count == 1 }) else { return nil }
            let shown = nodes.dictionary.compactMapValues { $0.dictionary.first }.filter {
                !guests.contains($0.key) && $0.value.value.count >= subject.fewestSigns
            }
            let sides = Dictionary(grouping: shown.keys.sorted()) { shown[$0]?.key ?? "" }
                .sorted { ($0.value.count, $1.value[0]) < ($1.value.count, $0.value[0]) }
            guard sides.count > 1 else { return nil }
            let values = sides.map { "\($0.key) on \(cluster.names($0.value))" }
            return Finding(
                .differentSettings, subject.isVital ? .critical : .warning,
                Finding.Place(node: sides[0].value[0], capability: subject.capability),
                since: shown.values.map(\.value.first).max(),
                summary: "\(subject.phrase) differs: \(values.joined(separator: "; ")).", effect: subject.effect,
                evidence: shown.sorted { $0.key < $1.key }.prefix(6).map { node, sign in
                    Finding.Evidence(sign.value.last, nil, "\(cluster.name(node)): \(sign.key)")
                }, remedy: "Compare \(subject.source) on all nodes. Correct the node that differs, and restart it.")
        }
    }
}

extension NodeSettings.Subject {
    /// The number of packets from which a value counts. A few phones in another table may be aliases.
    fileprivate var fewestSigns: Int { capability == CapabilityName.contacts ? 5 : 1 }

    fileprivate var isVital: Bool {
        switch self {
        case .table, .profile: true
        case .socket, .pipe, .reports: false
        }
    }

    fileprivate var capability: String {
        switch self {
        case .table, .socket: CapabilityName.contacts
        case .profile: CapabilityName.profiles
        case .pipe: CapabilityName.pipes
        case .reports(let capability): capability
        }
    }

    fileprivate var phrase: String {
        switch self {
        case .table: "The table for phones"
        case .socket: "The socket of phones"
        case .profile(let name): "The kind of the profile \(name)"
        case .pipe(let name): "The algorithm of the pipe \(name)"
        case .reports(let capability): "The interval of \(capability)"
        }
    }

    fileprivate var effect: String {
        switch self {
        case .table: "A node drops all phones of a table that its script does not name."
        case .socket:
            "A node that lacks the tag reaches these phones from another socket, which phones behind NAT ignore."
        case .profile: "A count without a value crashes each server on which the profile has values."
        case .pipe: "The nodes add up counts of different periods, so the limit is wrong."
        case .reports:
            "Unless the other nodes keep counters longer than 10 s, they expire. Limits then let too much pass."
        }
    }

    fileprivate var source: String {
        switch self {
        case .table: "the argument of save() and lookup()"
        case .socket: "the tags of the SIP sockets"
        case .profile: "profiles_with_value and profiles_no_value"
        case .pipe: "the arguments of rl_check() and default_algorithm"
        case .reports(CapabilityName.pipes): "repl_timer_interval and repl_timer_expire"
        case .reports: "replicate_profiles_timer and replicate_profiles_expire"
        }
    }
}
