package import BINMessages
package import ServerFacts

/// The packets that a server sends while it stops. With two links, a server of 4.0 can hang on them (DL-45).
package enum StopTraffic: Equatable, Sendable {
    case absent
    /// The value names the cause, as a phrase after "because".
    case present(String)
    /// The settings do not tell.
    case unknown

    /// - Parameter settings: nil if the configuration file was not read.
    package init(_ clusters: some Sequence<ClusterListing>, _ settings: ServerSettings?) {
        let capabilities = Set(clusters.flatMap(\.capabilities.keys))
        let settings = settings?.isNewer == true ? nil : settings
        let savesDialogs = settings?.storage("dialog.db_mode", default: "0").map { $0 != "0" }
        let sharesValues = settings?.items(of: "dialog.profiles_with_value", suffix: "/b").map { !$0.isEmpty }
        let senders: [(capability: String, sends: Bool?, cause: String)] = [
            (CapabilityName.dialogs, savesDialogs, "it keeps dialogs in SQL"),
            (CapabilityName.profiles, sharesValues, "it shares a profile with values"),
            ("pua", true, "it shares the states of pua"),
        ].filter { capabilities.contains($0.capability) }
        if let sender = senders.first(where: { $0.sends == true }) {
            self = .present(sender.cause)
        } else {
            self = senders.contains { $0.sends == nil } ? .unknown : .absent
        }
    }

    /// The way to make the stop safe, as an imperative phrase.
    package static let remedy =
        "let the stop script of the server run 'opensips-bin agent unlink' first, and state that as 'stop-unlinks: true' below 'agent:'"

    /// Returns why a loopback node can make a server hang, as a phrase after "because"; nil if it cannot.
    package func hazard(in release: Release?) -> String? {
        guard self != .absent, release ?? .newest >= Release(4, 0, 0) else { return nil }
        let cause = if case .present(let cause) = self { cause } else { "its settings are unknown" }
        return "nothing unlinks the loopback node before the server stops, and a server of 4.0 can then hang (\(cause))"
    }
}
