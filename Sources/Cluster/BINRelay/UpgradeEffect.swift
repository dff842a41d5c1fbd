import BINMessages

/// What goes wrong with the data of one OpenSIPS module while a cluster runs two releases.
public struct UpgradeEffect: Hashable, Sendable {
    /// The name of the OpenSIPS module.
    public let module: String
    /// The consequence for phones, calls or operators, as complete sentences.
    public let text: String
    /// What a relay does about it.
    public let treatment: RelayTreatment
    /// Whether only few scripts cause it, so that it alone is no reason for a relay.
    var isRare = false
}

extension UpgradeEffect {
    /// Returns everything that old and new servers do not learn correctly from each other.
    /// - Parameters:
    ///   - forward: how new servers understand old ones.
    ///   - back: how old servers understand new ones.
    static func effects(forward: [Compatibility.Entry], back: [Compatibility.Entry]) -> [UpgradeEffect] {
        // A release without a module has nothing to lose there.
        let shared = Set(forward.map(\.capability)).intersection(back.map(\.capability))
        var gaps: [Gap] = []
        for entry in back + forward where entry.verdict != .works && shared.contains(entry.capability) {
            guard let subject = Subject(of: entry) else { continue }
            let index = gaps.firstIndex { $0.subject == subject } ?? gaps.endIndex
            if index == gaps.endIndex { gaps.append(Gap(subject: subject)) }
            gaps[index].add(entry)
        }
        return gaps.map {
            UpgradeEffect(
                module: $0.subject.module, text: $0.text, treatment: $0.treatment, isRare: $0.subject == .booleans)
        }
    }

    /// A subject about which servers do not learn from servers of the other release.
    private struct Gap {
        let subject: Subject
        /// The messages that are not understood, by the release of their receiver.
        private var entries: [Release: [Compatibility.Entry]] = [:]

        init(subject: Subject) { self.subject = subject }

        mutating func add(_ entry: Compatibility.Entry) { entries[entry.to, default: []].append(entry) }

        private var isHarmful: Bool { entries.values.joined().contains { $0.verdict == .corrupts && !$0.isSync } }

        var treatment: RelayTreatment {
            // A relay can add the right values, but the wrong ones still arrive.
            if isHarmful, subject.parameter != nil { return .none }
            let treatments = entries.values.joined().map { RelayTreatment(of: $0) }
            return treatments.contains(.none) ? .none : treatments.contains(.translated) ? .translated : .synced
        }

        var text: String {
            let concernsOnlyStart = entries.values.joined().allSatisfy(\.isSync)
            let learners: String
            if entries.count > 1 {
                learners =
                    concernsOnlyStart
                    ? "A server that starts does not learn from the other release"
                    : "Old and new servers do not learn from each other"
            } else {
                let entry = entries.values.first?.first
                let (sender, receiver) = (entry.map { "\($0.from)" } ?? "", entry.map { "\($0.to)" } ?? "")
                learners =
                    (concernsOnlyStart ? "A server of \(receiver) that starts does" : "Servers of \(receiver) do")
                    + " not learn from those of \(sender)"
            }
            var text = "\(learners) \(subject.knowledge)."
            if let consequence = subject.consequence { text += " " + consequence }
            if isHarmful, let parameter = subject.parameter {
                text += " Leave \(parameter) out on the new servers until the upgrade is complete."
            }
            return text
        }
    }

    /// The data that a message carries, in the words of an operator.
    private struct Subject: Hashable {
        let module: String
        /// What servers tell each other, as the end of "servers do not learn …".
        let knowledge: String
        /// What happens if a server does not know it.
        let consequence: String?
        /// The parameter of the module that switches its replication on. Only wrong values are worth switching it off.
        let parameter: String?

        init(_ module: String, _ knowledge: String, _ consequence: String? = nil, parameter: String? = nil) {
            self.module = module
            self.knowledge = knowledge
            self.consequence = consequence
            self.parameter = parameter
        }

        static let booleans = Subject(
            "dialog", "which Boolean variables the calls have, and those after them",
            "Only a script that copies a Boolean of $json into $dlg_val makes one.")

        /// Returns nil if the message carries nothing that operators would miss, or only what another message does.
        init?(of entry: Compatibility.Entry) {
            guard !entry.isNegligible else { return nil }
            let noTakeover = "If a server fails, the others cannot continue these calls."
            switch (entry.capability, entry.message) {
            case (CapabilityName.contacts, _):
                self.init(
                    "usrloc", "which phones are registered",
                    "Calls to these phones fail, and phones behind NAT can miss their pings.")
            case ("clusterer-extra", "SHTAG_ACTIVE"), (CapabilityName.dialogs, "sharing-tag-active"):
                self.init("clusterer", "that a sharing tag moved", "Two servers can then use the same tag.")
            case _ where entry.losesOnlyBooleans: self = .booleans
            case (CapabilityName.dialogs, "value"):
                self.init("dialog", "when a script changes a variable of a running call")
            case (CapabilityName.dialogs, _) where entry.verdict == .loses:
                self.init("dialog", "which variables, profiles and sharing tags the calls have")
            case (CapabilityName.dialogs, _): self.init("dialog", "which calls are running", noTakeover)
            case (CapabilityName.profiles, _):
                self.init("dialog", "how many calls a profile has", "Limits on simultaneous calls are too loose.")
            case (CapabilityName.pipes, "pipe-counters"):
                self.init(
                    "ratelimit", "how many requests they admitted", "Limits are too strict or too loose.",
                    parameter: "pipe_replication_cluster")
            case (CapabilityName.pipes, _): self.init("ratelimit", "how many requests bridged clusters admitted")
            case ("b2be-entities-repl", _):
                self.init("b2b_entities", "which back-to-back calls are running", noTakeover, parameter: "cluster_id")
            case ("siprec", _):
                self.init(
                    "siprec", "which calls are recorded", "A recording ends if another server continues its call.")
            case ("rtp_relay_ctx", _): self.init("rtp_relay", "which media relays the calls use")
            case ("load_balancer-status-repl", _): self.init("load_balancer", "which destinations are disabled")
            case ("drouting-status-repl", _): self.init("drouting", "which gateways and carriers are disabled")
            case ("dispatcher-status-repl", _): self.init("dispatcher", "which destinations are disabled")
            case ("cachedb-local-repl", _): self.init("cachedb_local", "which values are cached")
            case ("presence", _): self.init("presence", "which presence states are published")
            case ("pua", _): self.init("pua", "which presence states are published")
            case ("tm-repl", _): self.init("tm", "which messages reached the wrong server of an anycast address")
            case ("clusterer-internal", "CAP_UPDATE"):
                self.init("clusterer", "which data they have", "A server that starts does not ask the others for data.")
            case ("clusterer-extra", "GENERIC_MSG"), ("clusterer-extra", "MI_CMD"):
                self.init(
                    "clusterer", "which commands scripts and operators send to the cluster",
                    "They can take them for others, such as the removal of a node. Do not send any.")
            // The other messages carry syncs. Each module that has syncs tells what gets lost.
            default: return nil
            }
        }
    }
}

extension Compatibility.Entry {
    fileprivate var isSync: Bool { message == "sync-chunk" }
}
