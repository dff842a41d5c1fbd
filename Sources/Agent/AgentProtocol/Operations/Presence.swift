import BINFormats
import ManagementProtocol

/// The latest signs of life of an agent, its host and its server. The next run finds in them what it has missed (AG-28).
///
/// Times are seconds since 1970.
package struct Presence: Equatable, Sendable {
    /// A text that changes with each boot of the host.
    package let boot: String
    package var seen: Int64
    /// Whether the agent has stopped in order.
    package var hasStopped = false
    package var node: Int32?
    /// The latest owner of each tag.
    package var owners: [String: Int32] = [:]
    /// The start of the server, and the latest time at which it has told that start.
    private var serverRun: ClosedRange<Int64>?

    /// The seconds after which the file learns that the agent still runs.
    package static let heartbeat: Int64 = 30
    /// The seconds by which two readings of one uptime can differ.
    private static let uptimeError: Int64 = 5
    private static let format = "opensips-bin presence"

    package init(boot: String, at now: Int64) {
        self.boot = boot
        seen = now
    }

    /// Takes over what the former run of the agent knew, and returns the entry about the time between the runs.
    package mutating func follow(_ former: Presence) -> HistoryEntry? {
        (node, owners) = (former.node, former.owners)
        // The first start of a server after a boot is a part of the downtime.
        serverRun = former.boot == boot ? former.serverRun : nil
        guard let node else { return nil }
        // The clock may be wrong after a boot.
        let from = min(former.seen, seen)
        let time = (former.hasStopped ? "" : "at most ") + HistoryEntry.text(ofSeconds: seen - from)
        var entry: HistoryEntry
        if former.boot != boot {
            let cause = former.hasStopped ? "a shutdown" : "a power failure or a crash"
            entry = HistoryEntry(
                .downtime, of: "host", node, at: from,
                summary: "The host of node \(node) has booted after \(cause). It was away for \(time).")
        } else {
            let cause = former.hasStopped ? "it was stopped" : "it crashed or was killed"
            entry = HistoryEntry(
                .restart, of: "agent", node, at: from,
                summary: "The agent of node \(node) has started again after \(cause). It was away for \(time).")
            if former.hasStopped { entry.markAsPlanned() }
        }
        entry.to = seen
        return entry
    }

    /// Takes a reading of the server's uptime, and returns an entry if the server has restarted since the former one.
    /// - Parameter run: the start of the server, and the time of the reading.
    package mutating func note(serverRun run: ClosedRange<Int64>) -> HistoryEntry? {
        guard let former = exchange(&serverRun, with: run), let node,
            run.lowerBound - former.lowerBound > Self.uptimeError,
            run.lowerBound >= former.upperBound - Self.uptimeError
        else { return nil }
        return HistoryEntry(
            .restart, of: "server", node, at: run.lowerBound, summary: "The server of node \(node) has restarted.")
    }

    /// Returns whether a file with an earlier state must be written anew.
    package func outdates(_ saved: Presence) -> Bool {
        let starts = (serverRun?.lowerBound ?? 0, saved.serverRun?.lowerBound ?? 0)
        return !(0..<Self.heartbeat).contains(seen - saved.seen) || abs(starts.0 - starts.1) > Self.uptimeError
            || (hasStopped, node, owners) != (saved.hasStopped, saved.node, saved.owners)
    }

    // MARK: The file

    package var bytes: [UInt8] {
        let object: JSONValue = [
            "format": .string(Self.format), "version": 1, "boot": .string(boot), "seen": .of(seen),
            "stopped": .bool(hasStopped), "node": node.map { .of($0) } ?? .null,
            "serverStart": serverRun.map { .of($0.lowerBound) } ?? .null,
            "serverSeen": serverRun.map { .of($0.upperBound) } ?? .null,
            "owners": .object(owners.sorted { $0.key < $1.key }.map { ($0, .of($1)) }),
        ]
        return Array((object.text + "\n").utf8)
    }

    package init(bytes: [UInt8]) throws(StoredFault) {
        let object = try JSONValue(bytes, format: Self.format, version: 1)
        guard let seen = object["seen"]?.unixTime else { throw .damaged }
        self.init(boot: object.text(of: "boot").prefix(bytes: 64), at: seen)
        hasStopped = object["stopped"] == .bool(true)
        node = object["node"]?.int32
        if let start = object["serverStart"]?.unixTime, let last = object["serverSeen"]?.unixTime {
            serverRun = start...max(start, last)
        }
        guard case .object(let members)? = object["owners"] else { return }
        for (tag, owner) in members.prefix(History.limit.tags) { owners[tag] = owner.int32 }
    }
}
