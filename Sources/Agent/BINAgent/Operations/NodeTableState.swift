package import BINFormats
import BINWire
import ManagementProtocol

/// The state of one host while `agent add-node` adds the loopback node (AG-32).
package struct NodeTableState: Equatable, Sendable {
    package let node: Int32
    /// Whether the server lists a loopback node in each cluster, or its agent has one from its settings.
    package var hasRow = false
    /// Whether `agent add-node` has written the row on this host since the start of the agent.
    package var isPrepared = false
    /// The host and the name of a database that other servers can share; nil if there is none.
    package var database: String?
    /// Whether the server has an active sharing tag.
    package var serves = false
    package var heals = false
    /// Whether the server has asked for a sync of its dialogs that has not ended.
    package var awaitsCalls = false
    /// The enabled peers to which the server has no direct link.
    package var unlinked: [Int32] = []
    /// Why the loopback node has no link, as a phrase after "because"; nil if it has one.
    package var obstacle: String?
    /// Why the loopback node would stay down in any case, in the same form.
    package var hazard: String?

    package init(node: Int32) { self.node = node }

    var json: JSONValue {
        func text(_ value: String?) -> JSONValue { value.map { .string($0) } ?? .null }
        return [
            "node": .of(node), "row": .bool(hasRow), "prepared": .bool(isPrepared), "database": text(database),
            "serves": .bool(serves), "heals": .bool(heals), "unlinked": .array(unlinked.map { .of($0) }),
            "awaitsCalls": .bool(awaitsCalls), "obstacle": text(obstacle), "hazard": text(hazard),
        ]
    }

    package init?(json object: JSONValue) {
        guard let node = object["node"]?.int32 else { return nil }
        self.node = node
        hasRow = object["row"] == .bool(true)
        isPrepared = object["prepared"] == .bool(true)
        database = object["database"]?.string
        serves = object["serves"] == .bool(true)
        heals = object["heals"] == .bool(true)
        awaitsCalls = object["awaitsCalls"] == .bool(true)
        unlinked = (object["unlinked"]?.array ?? []).prefix(256).compactMap(\.int32)
        obstacle = object["obstacle"]?.string?.printable
        hazard = object["hazard"]?.string?.printable
    }
}

extension [NodeTableState] {
    /// The hosts whose table is not known to have the row.
    package var unprepared: [Int32] {
        let shared = Set(filter { $0.hasRow || $0.isPrepared }.compactMap(\.database))
        return filter { !$0.hasRow && !$0.isPrepared && $0.database.map(shared.contains) != true }.map(\.node)
    }

    /// The servers that must read their table again, the backups first.
    package var reloadOrder: [Int32] { filter { !$0.hasRow }.backupsFirst }

    package var backupsFirst: [Int32] {
        sorted { ($0.serves ? 1 : 0, $0.node) < ($1.serves ? 1 : 0, $1.node) }.map(\.node)
    }
}
