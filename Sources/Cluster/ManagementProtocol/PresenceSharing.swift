import ServerFacts

extension ServerExamination {
    /// The event packages, in the order of the numbers by which a list of presence states names them.
    private static let events = [
        "", "presence", "presence.winfo", "sip-profile", "xcap-diff", "dialog", "message-summary", "dialog;sla",
        "call-info", "line-seize", "as-feature-event", "refer", "reg",
    ]

    /// Returns the number of an event package; 0 for one that servers do not know.
    package static func presenceEvent(_ name: String) -> Int { events.firstIndex(of: name.lowercased()) ?? 0 }

    /// Whether the server is known to keep only the presence states that it needs (PR-4, PR-7).
    ///
    /// A server that keeps all asks for a sync when it starts.
    package var sharesPresenceOnDemand: Bool {
        syncReports[SharedData.presence] == ""
            || settings?.value("presence.cluster_federation_mode")?.lowercased() == "on-demand-sharing"
            || settings?.value("presence.cluster_be_active_shtag")?.isEmpty == false
    }

    /// The numbers of the event packages whose states are shared; nil unless the configuration is known to name some.
    package var sharedPresenceEvents: Set<Int>? {
        guard let names = settings?.value("presence.cluster_pres_events"), !names.isEmpty else { return nil }
        return Set(names.split(separator: ",").map { Self.presenceEvent(String($0.filter { !$0.isWhitespace })) })
    }
}
