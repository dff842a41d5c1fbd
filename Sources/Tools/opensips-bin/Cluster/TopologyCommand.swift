import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINQuestions
import BINWire
import Phrases

struct TopologyCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "topology",
        abstract: "If a link or a sync is in doubt: list the nodes, links and capabilities.",
        discussion: """
            sudo opensips-bin topology
            opensips-bin topology capture.pcap
            opensips-bin topology --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599 --dot | dot -Tsvg

            \(ServerArguments.discussion) The links are those that servers call up; doctor checks that they deliver.
            \(ServerArguments.agentDiscussion)

            From a capture: what the nodes have reported by its end. With --from: what a new member knows after --seconds \
            seconds; this member is shown, too. A link that only one node reports is marked. Packets do not name the release of \
            their sender: all releases are listed that send such packets.

            Exit status: 0 drawn, 1 a file could not be read or no node could be reached, 2 wrong usage.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var membership: MembershipArguments

    @OptionGroup var waiting: TimeoutArguments

    @Option(help: "Seconds to observe a live cluster.")
    var seconds = 4

    @Flag(help: "Print a graph in the DOT language of Graphviz.")
    var dot = false

    @Flag(help: "Print one JSON object per cluster.")
    var json = false

    func validate() throws {
        if dot, json { throw ValidationError("--dot and --json cannot be combined") }
        if !files.isEmpty, membership.isRequested {
            throw ValidationError("--from is for a live cluster and cannot be combined with a capture file")
        }
        try choice.check()
    }

    private var choice: SourceChoice {
        get throws { try SourceChoice(files, servers, membership, for: .topology, timeout: waiting.timeout) }
    }

    func run() async throws {
        try await choice.ask { source in
            let report = try await TopologyReport.read(
                from: source, watching: .seconds(seconds), release: choice.release, needsReleases: true)
            for topology in report.topologies {
                guard !topology.nodes.isEmpty || files.isEmpty else {
                    throw CommandFailure(
                        "there is no packet of cluster \(topology.cluster) in \(files.joined(separator: ", ")); --cluster names another one"
                    )
                }
                Terminal.write(json ? topology.json.text + "\n" : dot ? topology.dot : topology.text)
            }
            report.complain(ofUnasked: "capabilities and sharing tags")
            if let obstacle = report.trafficObstacle {
                Terminal.complain(notChecked: "the traffic (releases of other nodes), because \(obstacle)")
            }
        }
    }
}

extension TopologyReport {
    /// Says of which nodes something is unknown, because they were not asked.
    func complain(ofUnasked subject: String) {
        guard !unasked.isEmpty else { return }
        let nodes = "node\(unasked.count > 1 ? "s" : "") \(unasked.map(String.init).listed)"
        Terminal.complain(notChecked: "the \(subject) of \(nodes); name each server with --mi")
    }
}

extension ClusterTopology {
    private var sortedNodes: [(id: Int32, node: Node)] {
        nodes.sorted { $0.key < $1.key }.map { (id: $0.key, node: $0.value) }
    }

    var text: String {
        var text = "cluster \(cluster): \(nodes.count.counted("node"))\n"
        func append(_ title: String, _ items: [String]) {
            if !items.isEmpty { text += "  \(title): \(items.joined(separator: ", ").printable)\n" }
        }
        for (id, node) in sortedNodes {
            text += "node \(id)\(node.url.map { "  \($0.printable)" } ?? "")\n"
            let links = node.neighbours.sorted().map { isMutual(id, $0) ? "\($0)" : "\($0) (one way)" }
            append("release", [node.releases.map { "\($0)" }].compactMap { $0 })
            let unobserved = unobservedLinks.compactMap { $0.from == id ? $0.to : $0.to == id ? $0.from : nil }
            append("linked to", links.isEmpty && unobserved.isEmpty ? ["none"] : links)
            append("links not observed to", unobserved.map { "\($0)" })
            append(
                "capabilities",
                node.capabilities.sorted { $0.key < $1.key }.map { $0.value ? $0.key : "\($0.key) (not synced)" })
            append("sharing tags", node.tags.sorted())
        }
        if !idleTags.isEmpty {
            text += "sharing tags on no node: \(idleTags.sorted().joined(separator: ", ").printable)\n"
        }
        return text
    }

    var dot: String {
        var text = "graph cluster_\(cluster) {\n  node [shape=box];\n"
        for (id, node) in sortedNodes {
            let lines = ["node \(id)"] + [node.url].compactMap { $0 } + node.tags.sorted().map { "tag \($0)" }
            let quoted = lines.map { $0.printable.replacing(/["\\]/.matchingSemantics(.unicodeScalar)) { "\\\($0.0)" } }
            text += "  n\(id) [label=\"\(quoted.joined(separator: "\\n"))\"];\n"
        }
        for (id, node) in sortedNodes {
            for other in node.neighbours.sorted() {
                if !isMutual(id, other) {
                    text += "  n\(id) -- n\(other) [style=dashed, dir=forward, label=\"one way\"];\n"
                } else if id < other {
                    text += "  n\(id) -- n\(other);\n"
                }
            }
        }
        for link in unobservedLinks {
            text += "  n\(link.from) -- n\(link.to) [style=dotted, color=grey, label=\"not observed\"];\n"
        }
        return text + "}\n"
    }

    var json: JSONValue {
        let list = sortedNodes.map { id, node -> JSONValue in
            let capabilities = node.capabilities.sorted { $0.key < $1.key }.map { name, isSynced -> JSONValue in
                ["capability": .string(name), "synced": .bool(isSynced)]
            }
            return [
                "node": .of(id), "url": node.url.map { .string($0) } ?? .null,
                "release": node.releases.map { .string("\($0)") } ?? .null,
                "neighbours": .array(node.neighbours.sorted().map { .of($0) }), "capabilities": .array(capabilities),
                "tags": .array(node.tags.sorted().map { .string($0) }),
            ]
        }
        return [
            "cluster": .of(cluster), "nodes": .array(list),
            "idleTags": .array(idleTags.sorted().map { .string($0) }),
            "unobservedLinks": .array(unobservedLinks.map { [.of($0.from), .of($0.to)] }),
        ]
    }
}
