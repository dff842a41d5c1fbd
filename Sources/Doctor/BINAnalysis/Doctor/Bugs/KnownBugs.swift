import BINMessages
import BINWire
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let knownBugs: Self = Self(
        "known-bugs", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.advice],
        explanation: """
            A server's release has bugs that can cause crashes, hangs or data loss in a cluster. The evidence lists \
            the bugs of the server's modules, for releases from 3.2 on.

            Upgrade to a release with the fixes.
            """
    ) { cluster in
        let affected = cluster.installations.filter { !$0.bugs.isEmpty }
        guard !affected.isEmpty else { return [] }
        let releases = Set(affected.map(\.release)).sorted()
        let evidence = releases.flatMap { release in
            let bugs = Set(affected.filter { $0.release == release }.flatMap(\.bugs))
            return KnownBug.all.filter(bugs.contains).map {
                Finding.Evidence(untimed: "\(release): \($0.description(for: release))", at: cluster.end)
            }
        }
        let fixes = affected.flatMap { server in server.bugs.map { $0.fix(for: server.release) } }
        let upgrade = fixes.compactMap(\.self).max().map {
            "The fixes are in \($0) and later" + (fixes.contains(nil) ? ", except for those that no release has." : ".")
        }
        return [
            Finding(
                .knownBugs, .notice, Finding.Place(), since: nil,
                summary:
                    "The modules in use have \(Set(affected.flatMap(\.bugs)).count.counted("known bug")) in OpenSIPS "
                    + "\(releases.map(\.description).listed).",
                effect:
                    "Such a bug can crash or hang a server, or lose data. This notice does not mean that one has occurred.",
                evidence: evidence,
                remedy: "\(upgrade ?? "No release has a fix yet.") The list has the fixes up to \(KnownBug.date).")
        ]
    }
}

/// The release and the modules of a server.
private struct Installation {
    let node: Int32?
    let release: Release
    let conditions: Set<String>

    var bugs: [KnownBug] {
        KnownBug.all.filter { $0.conditions.isSubset(of: conditions) && $0.branches.contains { $0.contains(release) } }
    }
}

extension ObservedCluster {
    /// The servers whose exact release is known, from their own words or from the option `--release`.
    fileprivate var installations: [Installation] {
        let running = live.servers.sorted { $0.key < $1.key }.compactMap { id, server in
            let file = configurations.first { $0.node == id }
            let transport = live.url(of: id)?.transport == .bins ? "proto_bins" : "proto_bin"
            return server.release.map {
                Installation(
                    node: id, release: $0,
                    conditions: modules(of: id).union(["clusterer", transport] + Self.mode(in: file)))
            }
        }
        let written = configurations.filter { file in !running.contains { $0.node == file.node } }.compactMap { file in
            file.release.map {
                Installation(
                    node: file.node, release: $0,
                    conditions: Set((file.values[ServerSettings.modules] ?? []) + Self.mode(in: file)))
            }
        }
        return (running + written + logs.compactMap(Self.installation)).filter { $0.conditions.contains("clusterer") }
    }

    private static func mode(in file: ServerSettings?) -> [String] { file?.locationMode.map { ["mode=\($0)"] } ?? [] }

    private static func installation(in log: LogReview) -> Installation? {
        log.release.map { Installation(node: nil, release: $0, conditions: log.modules) }
    }

    /// Returns the opening sentences of the remedy for a crash, which name the known bugs. The text is empty without such bugs.
    func knownCrashes(of node: Int32) -> String { Self.crashes(of: installations.filter { $0.node == node }) }

    /// Returns these sentences for a log. A log without a release may come from any of the servers.
    func knownCrashes(in log: LogReview) -> String {
        Self.crashes(of: installations.filter { $0.release == log.release ?? $0.release })
    }

    private static func crashes(of servers: [Installation]) -> String {
        var sentences: [String] = []
        for server in servers {
            for bug in server.bugs where bug.effect == .crash {
                let sentence = bug.description(for: server.release)
                if !sentences.contains(sentence) { sentences.append(sentence) }
            }
        }
        guard !sentences.isEmpty else { return "" }
        let releases = Set(servers.map(\.release)).sorted().map(\.description).listed
        return "Known bugs of \(releases) can cause this. \(sentences.joined(separator: " ")) "
    }
}
