package import BINFormats
import BINWire
import Phrases

/// A registration of a server with a provider that depends on a sharing tag, as `uac_registrant` lists it (MI-20).
package struct Trunk: Hashable, Sendable {
    /// The three values by which commands name a trunk.
    package struct Name: Hashable, Sendable {
        package let aor: String
        package let contact: String
        package let registrar: String
    }

    package enum State: Hashable, Sendable {
        /// The server has not tried since it got the tag.
        case idle
        /// A request is on its way.
        case asking
        case registered
        /// The latest attempt has failed; the reason is a noun phrase.
        case failed(String)

        static let unanswered = failed("no answer")
    }

    package let name: Name
    package let tag: String
    package let cluster: Int32
    package let state: State
    package let isEnabled: Bool
    /// The lifetime of a registration, in seconds.
    package let expires: Int32
    /// The time of the latest REGISTER, as the server's own text.
    package let sentAt: String
    /// Whether a command with its name can change another record. ``TrunkList`` finds that out.
    var isAmbiguous = false

    /// The largest number of trunks that are read.
    package static let limit = 20_000

    /// Reads an element of `reg_list`; nil for a trunk without a tag.
    package init?(_ item: JSONValue) {
        guard let tag = item["shtag"]?.string, let cluster = item["cluster_id"]?.int32 else { return nil }
        name = Name(listed: item)
        (self.tag, self.cluster, isEnabled) = (tag, cluster, item.text(of: "enabled") != "no")
        (expires, sentAt) = (item["expires"]?.int32 ?? 0, item.text(of: "last_register_sent"))
        state =
            switch item.text(of: "state") {
            case "NOT_REGISTERED_STATE": .idle
            case "REGISTERED_STATE": .registered
            case "REGISTER_TIMEOUT_STATE": .unanswered
            case "WRONG_CREDENTIALS_STATE": .failed("wrong credentials")
            case "REGISTRAR_ERROR_STATE": .failed("refused")
            case "INTERNAL_ERROR_STATE": .failed("error in the server")
            default: .asking
            }
    }

    /// Why the trunk should be registered but is not, if its tag is active; nil if one reading shows no fault.
    package var fault: String? {
        switch state {
        case _ where !isEnabled: nil
        case .idle: "not tried"
        case .failed(let reason): reason
        case .asking, .registered: nil
        }
    }

    /// The advice for a server that ignores the tags of its trunks.
    package static let remedyForIgnoredTags =
        "set modparam(\"uac_registrant\", \"enable_clustering\", 1), and restart the server"

    /// Returns a phrase such as "2 of 10 trunks: sip:a@example.com (no answer), …"; nil without a fault.
    /// - Parameter trunks: the enabled trunks of one tag, each with its fault.
    package static func summary(of trunks: [(trunk: Trunk, fault: String?)]) -> String? {
        let faulty = trunks.compactMap { trunk, fault in
            fault.map { "\(String(trunk.name.aor.prefix(80)).printable) (\($0))" }
        }.sorted()
        return faulty.isEmpty ? nil : "\(faulty.count) of \(trunks.count) trunks: \(faulty.listed(atMost: 2))"
    }

    /// Returns the summary for each tag with a fault, by names such as `vip/1`.
    package static func summaries(of trunks: [Trunk]) -> [String: String] {
        Dictionary(grouping: trunks.filter(\.isEnabled)) { "\($0.tag)/\($0.cluster)" }.compactMapValues {
            summary(of: $0.map { ($0, $0.fault) })
        }
    }
}

extension Trunk.Name {
    init(listed item: JSONValue) {
        self.init(aor: item.text(of: "AOR"), contact: item.text(of: "binding"), registrar: item.text(of: "registrar"))
    }
}

// The file with the trunks that may be switched off (FO-13).
extension Trunk.Name {
    private static let header = "opensips-bin failover trunks 1"

    package static func text(of names: [Trunk.Name]) -> [UInt8] {
        let lines = names.map { JSONValue.array([.string($0.aor), .string($0.contact), .string($0.registrar)]).text }
        return Array(([header] + lines + [""]).joined(separator: "\n").utf8)
    }

    /// Returns nil for another kind of file.
    package static func list(in bytes: [UInt8]) -> [Trunk.Name]? {
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        guard lines.first?.elementsEqual(header.utf8) == true else { return nil }
        return lines.dropFirst().prefix(Trunk.limit).compactMap { line in
            guard let parts = (try? JSONParser.parse(Array(line)))?.array?.compactMap(\.string), parts.count == 3 else {
                return nil
            }
            return Trunk.Name(aor: parts[0], contact: parts[1], registrar: parts[2])
        }
    }
}
