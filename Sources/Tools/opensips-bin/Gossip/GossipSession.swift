import BINFormats
import BINGossip
import BINNode
import BINReports
import BINWeb
import BINWire
import ServiceLifecycle

/// Runs a gossip member, its web page and its connection to etcd, and prints its events.
struct GossipSession: Service {
    private let node: GossipNode
    private let events: AsyncStream<GossipNodeEvent>
    private let printer: EventPrinter
    private let listener: HTTPListener?
    private let etcd: EtcdOwnership?
    private let keys: GossipKeyArguments
    private let runNode: @Sendable () async throws -> Void

    var hasKeyFile: Bool { keys.keyFile != nil }

    init(
        _ node: GossipNode, _ member: GossipConfiguration, _ duties: GossipDutyArguments,
        _ keys: GossipKeyArguments, _ http: HostAndPort?, _ metrics: PrometheusRegistry, _ printer: EventPrinter,
        _ log: LogArguments,
        run: @escaping @Sendable () async throws -> Void
    ) async throws {
        self.node = node
        self.keys = keys
        runNode = run
        events = node.events()
        self.printer = printer
        etcd = duties.etcdOwnership(of: node, member, log)
        if let http {
            listener = try await http.listen("page", log, GossipSite(node, member, metrics: metrics).respond)
        } else {
            listener = nil
        }
    }

    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            if let listener { group.addTask { try await listener.run() } }
            if let etcd { group.addTask { await etcd.run() } }
            group.addTask { await keys.reload(node) }
            group.addTask {
                for await event in events {
                    await printer.show(event.event, of: node)
                    // Stops the session when the reader closes standard output.
                    if printer.isClosed { throw CancellationError() }
                }
            }
            group.addTask {
                try await runNode()
                throw CancellationError()
            }
            do { while try await group.next() != nil {} } catch is CancellationError {}
            group.cancelAll()
        }
    }

    /// Returns whether text output omits changes of `key`: the address, site, rack and groups of a member, and the
    /// flags that it owns.
    fileprivate static func isDescription(_ key: [UInt8]) -> Bool {
        [GossipKey.url, GossipKey.site, GossipKey.rack, GossipKey.groups].contains(key)
            || key.starts(with: Array("own/".utf8))
    }
}

extension EventPrinter {
    /// Prints an event. For a change of the shared state, prints each new value instead.
    fileprivate func show(_ event: GossipEvent, of node: GossipNode) async {
        guard case .stateChanged(let id, let keys) = event else { return show(event.report) }
        for key in keys where isJSON || !GossipSession.isDescription(key) {
            let value = await node.value(key, of: id)
            let text = value.map { "= \(String(decoding: $0, as: UTF8.self))" } ?? "is deleted"
            show(
                EventReport(
                    "node \(id): \(String(decoding: key, as: UTF8.self)) \(text)", "state",
                    [("node", .of(id)), ("key", .of(bytes: key)), ("value", value.map { .of(bytes: $0) } ?? .null)]))
        }
    }
}
