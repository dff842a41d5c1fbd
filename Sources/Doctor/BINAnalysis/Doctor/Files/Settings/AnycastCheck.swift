import ServerFacts

/// Finds the servers that cannot use the messages which `tm` forwards.
struct AnycastCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] {
        let servers = files.map { (file: $0, sockets: $0.knownSockets) }
        let shared = servers.flatMap { server in
            server.sockets.filter(\.isAnycast).map { (file: server.file, socket: $0) }
        }
        func broken(_ shown: [(ServerSettings, String)], _ summary: String, _ remedy: String, isVital: Bool = true)
            -> Finding
        {
            finding(
                .wrongSetting, isVital ? .critical : .warning, shown, capability: SharedData.transactions,
                summary: summary,
                effect:
                    "A message that reaches another node than its transaction is lost, so calls fail or do not end.",
                remedy: remedy)
        }
        for (file, sockets) in servers.reversed() {
            for (other, socket) in shared where other != file {
                guard let own = sockets.first(where: { $0.address == socket.address }),
                    !own.isAnycast || own.tag?.lowercased() != socket.tag?.lowercased()
                else { continue }
                return [
                    broken(
                        [(file, own.line), (other, socket.line)],
                        "The anycast socket \(socket.address) \(own.isAnycast ? "has another tag" : "lacks the flag anycast") on \(name(file)).",
                        "Write this socket alike on all nodes.")
                ]
            }
        }
        let owners = servers.filter { $0.sockets.contains(where: \.isAnycast) }.map(\.file)
        if let first = owners.first,
            owners.allSatisfy({ SharedData.named(SharedData.transactions).flatMap($0.cluster) == 0 && $0.loads("tm") })
        {
            return [
                broken(
                    [(first, "no tm_replication_cluster")],
                    "\(names(owners)) use anycast without tm_replication_cluster.", "Set that parameter of tm.",
                    isVital: false)
            ]
        }
        return owners.filter { $0.shares("tm") && $0.uses(.anycastReplication) == false }.map { file in
            broken(
                [(file, "no call of t_anycast_replicate()")],
                "The script of \(name(file)) never calls t_anycast_replicate().",
                "Call it for an ACK that matches no transaction.", isVital: false)
        }
    }
}
