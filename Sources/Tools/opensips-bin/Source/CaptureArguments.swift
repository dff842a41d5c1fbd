import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINSources

struct CaptureArguments: ParsableArguments {
    @Argument(help: CaptureSet.help)
    var capture: [String] = []

    @Option(
        help:
            "The id of the node or, in captures of 2.1 and 2.2, its address (default for contacts and dialogs: all nodes)."
    )
    var node: String?

    @Option(
        help: """
            The time, such as 12:01:56, '2026-11-22 12:01' or 'Nov 22 12:01:56', in local time unless a zone such as +01 or UTC \
            follows; seconds since 1970; or +90 or +1m30s from the beginning of the capture (default: its end).
            """)
    var at: Moment?

    @Option(
        help: """
            The time at which the node was started, if the capture does not show it. A restart shows when the node closes all \
            its TCP connections at once.
            """)
    var since: Moment?

    @Option(
        help: """
            A socket of the node, such as udp:10.0.0.1:5060; may be repeated (default: all sockets that are not at the address \
            of another node). As on a server, other sockets are removed from contacts, and dialogs with other sockets are \
            refused.
            """)
    var ownSocket: [String] = []

    func validate() throws {
        let options = [
            ("--node", node != nil), ("--at", at != nil), ("--since", since != nil),
            ("--own-socket", !ownSocket.isEmpty),
        ]
        if capture.isEmpty, let given = options.first(where: \.1) {
            throw ValidationError("\(given.0) can be used only with a capture")
        }
    }

    /// Returns the records of a kind that the selected nodes had at the selected time, and reports the doubts about them.
    /// - Parameter expiry: the number of seconds for which a broadcast counter counts.
    func copies(of kind: ClusterRecord.Kind, release: Release?, expiry: UInt64?) throws -> [(
        node: SourceNode, copy: NodeCopy
    )] {
        let capability = kind.subject?.capability
        let progress = Progress(besideOutput: true)
        let files = CaptureSet(capture, for: .repeatedly, showing: progress)
        let recording =
            capability == nil
            ? try Recording(files, release: release, progress: progress.update)
            : try Recording(observing: files, release: release, progress: progress.update)
        let first = recording.nodes.nodes.first?.name ?? ""
        // Throws an error if the node is unknown, or if the capture has no node.
        let selected = try recording.node(named: node ?? first)
        func time(_ moment: Moment?) -> CaptureTime? { recording.nodes.firstTime.flatMap { moment?.time(from: $0) } }
        let nodes = node == nil ? recording.nodes.nodes : [selected]
        let rebuilt = try recording.states(of: nodes, since: time(since), at: time(at), progress: progress.update) {
            if !ownSocket.isEmpty { $0.sockets = NodeSockets(ownSocket) }
            if let expiry { $0.expireCounters(after: expiry) }
            $0.keptKinds = [kind]
        }
        let states = zip(nodes, rebuilt).map { (node: $0, state: $1) }
        Terminal.complain(states[0].state.problems)
        if let capability, let cluster = try recording.observedCluster(progress: progress.update) {
            for (node, state) in states {
                for doubt in cluster.doubts(about: capability, on: node.id, at: state.time) { Terminal.complain(doubt) }
            }
        }
        let names = recording.nodes.names
        return states.map {
            (SourceNode($0.id, name: $0.name), NodeCopy($1.replica, at: ReplicaTime($1.time), senders: names))
        }
    }
}

extension Terminal {
    static func complain(_ problems: CaptureProblems) {
        for problem in problems.first { complain("\(problem)") }
        let others = problems.count - problems.first.count
        if others > 0 { complain("\(others) more problems in the capture") }
    }
}

extension Moment: ExpressibleByArgument {
    public init?(argument: String) { self.init(argument) }
}
