import BINFormats
import OpenSIPSBIN

// The functions of opensips-bin.h for agents, and for what a cluster tells besides its records.

@_cdecl("osbin_connect") public func connectToAgents(_ agents: UnsafePointer<CChar>?, _ options: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    let (agents, json, log) = (string(agents), copy(options), LogQueue())
    return retain(
        Session(log: log) { hold in
            let options = try Cluster.Options(json: json, log: log, besides: ["token"])
            let token = try Settings(json, known: Cluster.Options.names + ["token"]).text("token")
            try await Cluster.connect(agents, token: token, options: options) { await hold(.cluster($0)) }
        })
}

@_cdecl("osbin_test_agent") public func testAgent(_ servers: UnsafeMutableRawPointer?, _ port: Int32)
    -> UnsafeMutableRawPointer
{
    task(on: servers) { subject, job in
        try await subject.servers.withAgent(port: Int(port)) { address in
            try await job.put(Batch([["address": .string(address)]]))
            while true { try await Task.sleep(for: .seconds(3600)) }
        }
    }
}

@_cdecl("osbin_set_agent_reachable") public func setAgentReachable(
    _ servers: UnsafeMutableRawPointer?, _ agent: UnsafePointer<CChar>?, _ isReachable: Int32
) -> UnsafeMutableRawPointer {
    task(on: servers) { [agent = string(agent)] subject, _ in
        try subject.servers.setReachable(isReachable != 0, agent: agent ?? "")
    }
}

@_cdecl("osbin_status") public func status(_ cluster: UnsafeMutableRawPointer?, _ bits: UInt32)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { subject, job in
        try await job.put(Batch([.object(subject.cluster.status(of: bits == 0 ? [] : kinds(bits)).members)]))
    }
}

// MARK: Signals

@_cdecl("osbin_signals") public func signals(_ cluster: UnsafeMutableRawPointer?, _ options: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [options = copy(options)] subject, job in
        let kinds = try Settings(options, known: ["kinds"]).texts("kinds")?.map(ClusterSignal.Kind.init) ?? []
        for try await signal in try subject.cluster.signals(of: kinds) { try await job.put(Batch([signal.json])) }
    }
}

@_cdecl("osbin_send") public func sendMessage(
    _ cluster: UnsafeMutableRawPointer?, _ server: Int32, _ text: UnsafePointer<CChar>?, _ tag: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    task(on: cluster) { [text = string(text), tag = string(tag)] subject, _ in
        let text = try required(text, "the text")
        guard let tag else { return try await subject.cluster.send(text, to: server) }
        try await subject.cluster.reply(text, to: server, tag: tag)
    }
}

@_cdecl("osbin_request") public func request(
    _ cluster: UnsafeMutableRawPointer?, _ server: Int32, _ text: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    task(on: cluster) { [text = string(text)] subject, job in
        let reply = try await subject.cluster.request(required(text, "the text"), of: server)
        try await job.put(Batch([["text": .of(bytes: reply.binBytes)]]))
    }
}

// MARK: Shared state and leases

@_cdecl("osbin_shared_value") public func sharedValue(_ cluster: UnsafeMutableRawPointer?, _ key: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [key = string(key)] subject, job in
        let value = try await subject.cluster.sharedValue(of: required(key, "the key"))
        try await job.put(Batch([["value": value.map { .of(bytes: $0.binBytes) } ?? .null]]))
    }
}

@_cdecl("osbin_share") public func share(
    _ cluster: UnsafeMutableRawPointer?, _ key: UnsafePointer<CChar>?, _ value: UnsafePointer<CChar>?, _ seconds: Int32
) -> UnsafeMutableRawPointer {
    task(on: cluster) { [key = string(key), value = string(value)] subject, _ in
        try await subject.cluster.share(
            value, as: required(key, "the key"), lifetime: seconds == 0 ? nil : .seconds(seconds))
    }
}

@_cdecl("osbin_lease") public func lease(_ cluster: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [name = string(name)] subject, job in
        try await subject.cluster.withLease(required(name, "the name")) { fence in
            try await job.put(Batch([["fence": .of(fence)]]))
            while true { try await Task.sleep(for: .seconds(3600)) }
        }
    }
}
