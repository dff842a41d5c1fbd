import ArgumentParser
import Foundation
import OpenSIPSBIN

/// Prints a line whenever a user becomes offline, online or busy. A phone that reboots stays online.
@main struct PresenceBoard: AsyncParsableCommand {
    @Option(help: "The agents, such as sip1:5580,sip2:5580. Default: that of this machine.") var agents: String?
    @Argument(help: "Addresses such as sip:alice@example.org.") var users: [String]

    func run() async throws {
        let token = ProcessInfo.processInfo.environment["AGENT_TOKEN"]
        try await Cluster.connect(agents, token: token) { cluster in
            var (copy, shown, isCurrent) = ([ClusterRecord.ID: ClusterRecord](), [String: String](), false)
            for try await change in cluster.changes(of: .contact, .dialog).only(aors: users).detailed {
                if case .dialog(let call) = change.record, !users.contains(where: call.involves) { continue }
                change.apply(to: &copy)
                if change.record == nil { isCurrent = change.change == .current }
                for user in users {
                    let state = isCurrent ? state(of: user, in: copy.values) : "unknown"
                    guard shown.updateValue(state, forKey: user) ?? "unknown" != state else { continue }
                    FileHandle.standardOutput.write(Data("\(user) \(state)\n".utf8))
                }
            }
        }
    }

    private func state(of user: String, in records: some Collection<ClusterRecord>) -> String {
        var state = "offline"
        for record in records {
            if case .dialog(let call) = record, call.involves(user) { return "busy" }
            // Servers name a phone with or without its domain.
            if case .contact(let phone) = record, "\(user)@".hasPrefix("sip:\(phone.aor.name)@") { state = "online" }
        }
        return state
    }
}

extension Dialog {
    func involves(_ user: String) -> Bool {
        [fromURI, toURI].contains { $0 == user || $0.hasPrefix(user + ";") || $0.hasPrefix(user + ":") }
    }
}
