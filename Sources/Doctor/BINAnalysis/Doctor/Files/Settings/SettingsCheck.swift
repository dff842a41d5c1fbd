import BINWire
import ManagementProtocol
import Phrases
import ServerFacts

/// One subject of the ``SettingsReview``.
protocol SettingsCheck {
    init(cluster: ObservedCluster)

    var cluster: ObservedCluster { get }
    var findings: [Finding] { get }
    /// The further findings if the unread parts of the files set nothing.
    var likelyFindings: [Finding] { get }
}

/// A fault within one file. Several files can have the same one.
struct SettingsFault: Hashable {
    var severity: Finding.Severity
    var capability: String?
    /// The fault, as a clause.
    var text: String
    var effect: String
    var remedy: String
    var commands: [String] = []

    static let refusalEffect = "The server does not start with this file."

    /// Returns a fault with which the server does not start.
    static func refusal(_ text: String, _ remedy: String, capability: String? = nil) -> SettingsFault {
        SettingsFault(
            severity: .critical, capability: capability, text: text, effect: refusalEffect,
            remedy: remedy + " Do not stop a running server before that.")
    }

    /// Returns the line that sets a parameter.
    static func line(_ module: String, _ parameter: String, _ value: String) -> String {
        "modparam(\"\(module)\", \"\(parameter)\", \(Int32(value) == nil ? "\"\(value)\"" : value))"
    }
}

extension SettingsCheck {
    var files: [ServerSettings] { cluster.configurations }

    var likelyFindings: [Finding] {
        var assumed = cluster
        assumed.configurations = files.map(\.asWritten)
        let certain = Set(findings.map(\.summary))
        return Self(cluster: assumed).findings.filter { !certain.contains($0.summary) }
    }

    func name(_ file: ServerSettings) -> String {
        guard let node = file.node, files.count(where: { $0.node == node }) == 1 else { return file.file }
        return "node \(node)"
    }

    func names(_ files: [ServerSettings]) -> String { files.map(name).listed(atMost: 6) }

    /// - Parameter shown: the files with the text that each one has. The finding is about the first.
    func finding(
        _ rule: DiagnosticRule, _ severity: Finding.Severity, _ shown: [(file: ServerSettings, text: String)],
        capability: String? = nil,
        summary: String, effect: String, remedy: String, commands: [String] = []
    ) -> Finding {
        // A server keeps its former settings until it restarts.
        let isPending = shown.contains(where: \.file.isNewer)
        let isPartial = severity > .notice && shown.contains { !$0.file.gaps.isEmpty }
        return Finding(
            rule, isPending ? min(severity, .warning) : severity,
            Finding.Place(node: shown.first?.file.node, capability: capability),
            since: nil,
            summary: (summary.hasPrefix("node ") ? summary.capitalizedFirst : summary)
                + (isPending ? " A server still runs with an older file." : ""),
            effect: (isPending
                ? "A file has changed since its server started, so this may hold only after a restart. " : "") + effect
                + (isPartial ? " A part of a file was not read, and could override this." : ""),
            evidence: shown.prefix(8).map { file, text in
                Finding.Evidence(
                    untimed: "\(file.node.map { "node \($0), " } ?? "")\(file.file): \(text)", at: cluster.end)
            }, remedy: remedy, commands: commands)
    }

    /// Returns one finding per fault, for all files that have it.
    func findings(of faults: (ServerSettings) -> [SettingsFault]) -> [Finding] {
        let found = files.map { (file: $0, faults: faults($0).prefix(16)) }
        var seen: Set<SettingsFault> = []
        return found.flatMap(\.faults).filter { seen.insert($0).inserted }.map { fault in
            let owners = found.filter { $0.faults.contains(fault) }.map(\.file)
            var result = finding(
                .wrongSetting, fault.severity, owners.map { ($0, fault.text) }, capability: fault.capability,
                summary: "On \(names(owners)), \(fault.text).", effect: fault.effect, remedy: fault.remedy,
                commands: fault.commands.filter { line in !owners.allSatisfy { $0.has(line: line) } })
            if owners.count == files.count, files.count > 1 { result.place.node = nil }
            return result
        }
    }

    /// Returns whether a server is seen to run with a file, which proves that it starts with it.
    func runs(_ file: ServerSettings) -> Bool {
        guard let read = file.node.flatMap({ cluster.live.examined[$0]?.latest.settings }) else { return false }
        return !file.isNewer && read.file == file.file
            && read.values[ServerSettings.sockets] == file.values[ServerSettings.sockets]
    }
}

extension ServerSettings {
    /// Returns whether the file already has a line of ``SettingsFault/line(_:_:_:)``, so that adding it would change nothing.
    fileprivate func has(line: String) -> Bool {
        values.contains { key, values in
            let parts = key.split(separator: ".").map(String.init)
            return parts.count == 2 && values.last.map { SettingsFault.line(parts[0], parts[1], $0) } == line
        }
    }

    /// The SIP sockets whose address can move between hosts.
    var movableSockets: [Socket] {
        let sockets = knownSockets.filter(\.isSIP)
        let anycast = Set(sockets.filter(\.isAnycast).map(\.host))
        // A name without a dot can be an interface.
        return sockets.filter { socket in
            !anycast.contains(socket.host) && !socket.isWildcard
                && socket.ip.map { !$0.isLoopback } ?? socket.host.contains(".")
        }
    }
}

extension ServerSettings.Socket {
    /// The socket with the options that other nodes depend on.
    var line: String { text + (isAnycast ? " anycast" : "") + (tag.map { " tag \($0)" } ?? "") }
}
