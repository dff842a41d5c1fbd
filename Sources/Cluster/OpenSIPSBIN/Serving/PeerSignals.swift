import BINFormats
import BINMember
import BINSources
import NIOHTTP1
import Scheduling

/// Passes the signals of the other agents to the ``SignalBoard`` of this one (PG-15).
struct PeerSignals: Sendable {
    private let api: ClientAPI
    private let needed = Published<Set<Int32>>([])
    /// The peers that have answered the latest request.
    private let answering = SharedValue<Set<Int32>>([])

    /// The milliseconds for which the answer of a peer may wait for a signal.
    private static let longestWait: Int32 = 1000

    init(of api: ClientAPI) { self.api = api }

    /// Lets ``run()`` follow the peers that run now. Returns why signals of one may be missing; nil if all answer.
    func update() -> String? {
        let peers = Set(api.host.peers(sharing: nil).filter { !$0.isDown }.map(\.id))
        needed.update { $0 = peers }
        return peers.subtracting(answering.act { $0 }).min().map(Self.silence)
    }

    /// Reads the logs of the peers until the task is cancelled.
    func run() async { await forEachTask(in: needed) { await follow($0) } }

    private func follow(_ node: Int32) async {
        var place: SignalLog.Place?
        defer { answering.act { _ = $0.remove(node) } }
        await followPeer(pausing: { Polling.signals }) { await readPage(of: node, after: &place) }
    }

    /// Returns whether further signals wait.
    private func readPage(of node: Int32, after place: inout SignalLog.Place?) async -> Bool {
        let request = AgentRequest(
            .GET, ProgramRoute.signalLog, ["run": place.map { "\($0.run)" }, "next": place.map { "\($0.next)" }])
        guard let page = await api.briefly(request, node, wait: Self.longestWait)?.json, let run = page["run"]?.integer,
            let next = page["next"]?.integer
        else {
            answering.act { _ = $0.remove(node) }
            api.board.noteGap(Self.silence(of: node))
            return false
        }
        if page["whole"] != .bool(true) { api.board.noteGap("signals of node \(node) may be missing") }
        let signals = (page["signals"]?.array ?? []).compactMap(ClusterSignal.init(json:))
        api.board.take(signals)
        answering.act { _ = $0.insert(node) }
        place = SignalLog.Place(run: run, next: next)
        return page["more"] == .bool(true) && !signals.isEmpty
    }

    private static func silence(of node: Int32) -> String {
        "the signals of node \(node) do not arrive; it needs an agent with the loopback node"
    }
}
