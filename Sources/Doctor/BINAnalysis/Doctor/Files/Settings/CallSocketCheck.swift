import BINMessages
import BINWire
import Phrases
import ServerFacts

/// Finds a SIP socket of one server that another one neither has nor shares by tag, so that it refuses its calls (DL-20).
///
/// Files do not show which sockets calls use. The severity follows the signs for it.
struct CallSocketCheck: SettingsCheck {
    let cluster: ObservedCluster

    /// At most one: the most harmful.
    var findings: [Finding] {
        let calls = SharedData.named(CapabilityName.dialogs)
        let servers = files.filter { calls.flatMap($0.cluster) != 0 && $0.shares("dialog") }.suffix(16)
        let all = servers.reversed().flatMap { sender in
            servers.filter { $0 != sender && cluster.sites.areTogether($0, sender) }.compactMap {
                finding(from: sender, to: $0)
            }
        }
        return Array(all.filter { $0.severity == all.map(\.severity).max() }.prefix(1))
    }

    private func sockets(_ file: ServerSettings) -> [ServerSettings.Socket] {
        (file.possibleSockets ?? file.knownSockets).filter(\.isSIP)
    }

    private func sockets(of sender: ServerSettings, lackedBy receiver: ServerSettings) -> [ServerSettings.Socket] {
        let own = sockets(sender)
        let lacking = receiver.lacking(own.compactMap(\.replicatedName))
        return own.filter { $0.replicatedName.map(lacking.contains) == true }
    }

    private func finding(from sender: ServerSettings, to receiver: ServerSettings) -> Finding? {
        let foreign = sockets(of: sender, lackedBy: receiver)
        guard !foreign.isEmpty else { return nil }
        let reverse = sockets(of: receiver, lackedBy: sender).map(\.line)
        let isTotal = foreign.count == sockets(sender).count && sender.possibleSockets != nil
        let chosen = sender.values[ServerSettings.chosenSockets] ?? []
        // A server can have a socket of its own for probes or for monitoring. A tag, however, is meant to be shared.
        let sign: String? =
            foreign.contains { socket in chosen.contains(where: socket.isNamed) }
            ? "The script sends from it."
            : foreign.contains { $0.tag != nil && !$0.isAnycast }
                ? "Its tag shows that it is meant for calls."
                : sender.number("core.mhomed", default: 0) ?? 0 != 0 && foreign.contains { $0.ip?.isLoopback == false }
                    ? "With mhomed, calls leave through it." : nil
        // Beside running servers, the calls themselves show which sockets they use.
        guard isTotal || sign != nil || cluster.live.localNode == nil else { return nil }
        var result = finding(
            .foreignDialogSocket, isTotal ? .critical : sign == nil ? .notice : .warning,
            [sender, receiver].map { ($0, sockets($0).map(\.line).listed(atMost: 8)) },
            capability: CapabilityName.dialogs,
            summary: "\(name(receiver)) has no socket like \(foreign.map(\.line).listed(atMost: 3)) of \(name(sender))"
                + (reverse.isEmpty ? "." : ", and \(name(sender)) none like \(reverse.listed(atMost: 3))."),
            effect: (isTotal ? "" : (sign ?? "None if no call uses it.") + " ")
                + "A node refuses each call with a leg on a socket that it lacks. If the node of such a call fails, no other "
                + "node can continue or end it.",
            remedy: "Give the SIP socket the same tag on every node, and restart one after the other. "
                + DiagnosticRule.lossOfUnsharedCalls)
        if files.count == 2 { result.place.node = nil }
        return result
    }
}
