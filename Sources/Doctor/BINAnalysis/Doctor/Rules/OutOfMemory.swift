import ManagementProtocol

extension DiagnosticRule {
    static let outOfMemory: Self = Self(
        "out-of-memory", drain: .explainsNothing, takeover: .hindersNamedServer, summary: .plain,
        traits: [.ofServerItself, .blocksSyncs], needsRestart: true,
        consequences: [.differentData, .differentRows, .notSynced, .emptySeed],
        explanation: """
            The shared memory of a server is used up, or nearly so. Its links stay up, and its capabilities stay synced.

            The server drops the phones and calls that it receives, and fails requests. A sync cannot help.

            Find what fills the memory, such as a local cache or a leak. Then restart the server with a larger -m.
            """
    ) { cluster in
        cluster.live.examined.sorted { $0.key < $1.key }.compactMap { id, server in
            guard let memory = server.latest.memory, memory.isScarce else { return nil }
            let isFull = memory.free < max(memory.total / 200, 64 << 10)
            return Finding(
                .outOfMemory, isFull ? .critical : .warning, Finding.Place(node: id), since: nil,
                summary: "The shared memory of \(cluster.name(id)) is \(isFull ? "" : "nearly ")used up.",
                effect: (isFull ? "It drops" : "It will soon drop")
                    + " the phones and calls that it is sent, and fails requests.",
                evidence: [Finding.Evidence(server.time, nil, "\(memory.free) of \(memory.total) bytes are free")],
                remedy:
                    "Find what fills the memory, and restart \(cluster.name(id)) with a larger -m. Until then, a sync brings nothing."
            )
        }
    }
}
