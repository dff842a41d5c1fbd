import BINFormats
import BINMessages
import BINReplica
import OpenSIPSBIN

// The functions of opensips-bin.h for clusters.

/// Returns the handle of a task that begins when a cluster is open.
func task(on cluster: Handle?, _ work: @escaping @Sendable (Session.Subject, Job) async throws -> Void)
    -> Handle
{
    let session = object(cluster, as: Session.self)
    return task(starting: { try await work(required(session, "the cluster").subject(), $0) })
}

@_cdecl("osbin_join") public func join(
    _ servers: UnsafePointer<CChar>?, _ id: Int32, _ address: UnsafePointer<CChar>?, _ options: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (servers, address, options) = (string(servers) ?? "", string(address) ?? "", copy(options))
    let log = LogQueue()
    return retain(
        Session(log: log) { hold in
            try await Cluster.join(servers, as: id, listeningOn: address, options: .init(json: options, log: log)) {
                await hold(.cluster($0))
            }
        })
}

@_cdecl("osbin_observe") public func observe(_ management: UnsafePointer<CChar>?, _ options: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    let (management, options) = (string(management), copy(options))
    return retain(
        Session { hold in
            try await Cluster.observe(management, options: .init(json: options)) { await hold(.cluster($0)) }
        })
}

@_cdecl("osbin_test_servers") public func testServers(_ count: Int32, _ options: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    let options = copy(options)
    return retain(
        Session { hold in
            let release = try Settings(options, known: ["release"]).release ?? .newest
            try await TestCluster.run(servers: Int(count), release: release) { await hold(.servers($0)) }
        })
}

@_cdecl("osbin_opened") public func opened(_ cluster: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer {
    task(on: cluster) { subject, job in
        guard case .servers(let servers) = subject else { return }
        try await job.put(
            Batch([.object([("servers", .string(servers.servers)), ("address", .string(servers.address(of: 9)))])]))
    }
}

@_cdecl("osbin_close") public func closeCluster(_ cluster: UnsafeMutableRawPointer?) {
    release(cluster, as: Session.self)?.close()
}

@_cdecl("osbin_changes") public func changes(_ cluster: UnsafeMutableRawPointer?, _ bits: UInt32)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { try await $1.put($0.cluster.changes(of: kinds(bits))) }
}

@_cdecl("osbin_some_changes") public func someChanges(
    _ cluster: UnsafeMutableRawPointer?, _ bits: UInt32, _ options: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    task(on: cluster) { [options = copy(options)] subject, job in
        let settings = try Settings(options, known: ClusterChanges.selectionNames + ["after"])
        let cursor = try settings.text("after").map(ChangeCursor.init(checking:))
        try await job.put(subject.cluster.changes(of: kinds(bits)).only(settings), after: cursor)
    }
}

@_cdecl("osbin_log") public func logMessages(_ cluster: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer {
    let log = object(cluster, as: Session.self)?.log
    return task(starting: { job in
        for await record in try required(log, "the cluster").records.stream { try await job.put(Batch([record])) }
    })
}

// MARK: Questions

@_cdecl("osbin_records") public func records(_ cluster: UnsafeMutableRawPointer?, _ bits: UInt32)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { for kind in try kinds(bits) { try await $1.put($0.records(of: kind)) } }
}

@_cdecl("osbin_contacts") public func contacts(
    _ cluster: UnsafeMutableRawPointer?, _ aor: UnsafePointer<CChar>?, _ table: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (aor, table) = (string(aor), string(table) ?? "location")
    return task(on: cluster) { subject, job in
        let aor = try required(aor, "the address of record")
        let contacts =
            if case .servers(let servers) = subject { servers.contacts(of: aor, table: table) } else {
                try await subject.cluster.contacts(of: aor, table: table)
            }
        try await job.put(contacts.map(ClusterRecord.contact))
    }
}

@_cdecl("osbin_profile_size") public func profileSize(
    _ cluster: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?, _ value: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (name, value) = (string(name), string(value))
    return task(on: cluster) { subject, job in
        switch (subject, try required(name, "the name")) {
        case (.cluster(let cluster), let name): try await job.put(count: cluster.size(ofProfile: name, value: value))
        case (.servers(let servers), let name): try await job.put(count: servers.size(ofProfile: name, value: value))
        }
    }
}

@_cdecl("osbin_pipe_count") public func pipeCount(_ cluster: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    let name = string(name)
    return task(on: cluster) { subject, job in
        switch (subject, try required(name, "the name")) {
        case (.cluster(let cluster), let name): try await job.put(count: cluster.count(ofPipe: name))
        case (.servers(let servers), let name): try await job.put(count: servers.count(ofPipe: name))
        }
    }
}

// MARK: Publishing

@_cdecl("osbin_register") public func register(
    _ cluster: UnsafeMutableRawPointer?, _ aor: UnsafePointer<CChar>?, _ uri: UnsafePointer<CChar>?, _ seconds: Int64
) -> UnsafeMutableRawPointer {
    let (aor, uri) = (string(aor), string(uri))
    return task(on: cluster) { subject, _ in
        guard (0...Int64(Int32.max)).contains(seconds) else {
            throw Failure(.invalid, "\(seconds) seconds are not a lifetime")
        }
        let contact = Contact(
            aor: try required(aor, "the address of record"), uri: try required(uri, "the URI"),
            expiresIn: .seconds(seconds))
        try await subject.send([contact], removing: seconds == 0)
    }
}

private func contacts(in list: [UInt8]?) throws -> [Contact] {
    try required(Settings.parse(required(list, "the text")).array, "a list of contacts").map { try Contact(json: $0) }
}

@_cdecl("osbin_publish") public func publish(_ cluster: UnsafeMutableRawPointer?, _ list: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [list = copy(list)] subject, _ in try await subject.send(contacts(in: list), removing: false) }
}

@_cdecl("osbin_hold") public func holdContacts(_ cluster: UnsafeMutableRawPointer?, _ list: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [list = copy(list)] subject, _ in try await subject.cluster.hold(contacts(in: list)) }
}

@_cdecl("osbin_remove") public func removeContacts(_ cluster: UnsafeMutableRawPointer?, _ list: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [list = copy(list)] subject, _ in try await subject.send(contacts(in: list), removing: true) }
}

@_cdecl("osbin_check") public func check(_ cluster: UnsafeMutableRawPointer?, _ list: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: cluster) { [list = copy(list)] subject, _ in
        for contact in try contacts(in: list) { try await subject.cluster.check(contact) }
    }
}

@_cdecl("osbin_set_profile") public func setProfile(
    _ cluster: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?, _ value: UnsafePointer<CChar>?, _ count: Int64
) -> UnsafeMutableRawPointer {
    let (name, value, count) = (string(name), string(value), Int(clamping: count))
    return task(on: cluster) { subject, _ in
        switch (subject, try required(name, "the name")) {
        case (.cluster(let cluster), let name): try await cluster.setProfile(name, value: value, count: count)
        case (.servers(let servers), let name): try await servers.setProfile(name, value: value, count: count)
        }
    }
}

@_cdecl("osbin_set_pipe") public func setPipe(
    _ cluster: UnsafeMutableRawPointer?, _ name: UnsafePointer<CChar>?, _ count: Int64, _ limit: Int64,
    _ algorithm: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (name, word) = (string(name), string(algorithm))
    let (count, limit) = (Int(clamping: count), Int(clamping: limit))
    return task(on: cluster) { subject, _ in
        let algorithm = try PipeAlgorithm(word: word)
        switch (subject, try required(name, "the name")) {
        case (.cluster(let cluster), let name):
            try await cluster.setPipe(name, count: count, limit: limit, algorithm: algorithm)
        case (.servers(let servers), let name):
            try await servers.setPipe(name, count: count, limit: limit, algorithm: algorithm)
        }
    }
}

// MARK: Test servers

@_cdecl("osbin_begin_call") public func beginCall(
    _ servers: UnsafeMutableRawPointer?, _ caller: UnsafePointer<CChar>?, _ callee: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    task(on: servers) { [caller = string(caller), callee = string(callee)] subject, job in
        try await job.put([
            .dialog(subject.servers.beginCall(from: required(caller, "the caller"), to: required(callee, "the callee")))
        ])
    }
}

@_cdecl("osbin_end_call") public func endCall(_ servers: UnsafeMutableRawPointer?, _ callID: UnsafePointer<CChar>?)
    -> UnsafeMutableRawPointer
{
    task(on: servers) { [callID = string(callID)] subject, _ in
        for case .dialog(let dialog) in try subject.servers.records(of: .dialog) where dialog.callID == callID {
            return try await subject.servers.endCall(dialog)
        }
        throw Failure(.invalid, "the servers have no such call")
    }
}

@_cdecl("osbin_set_reachable") public func setReachable(
    _ servers: UnsafeMutableRawPointer?, _ server: Int32, _ isReachable: Int32
) -> UnsafeMutableRawPointer {
    task(on: servers) { subject, _ in
        guard try (0...subject.servers.servers.split(separator: ",").count).contains(Int(server)) else {
            throw Failure(.invalid, "there is no server \(server)")
        }
        try await subject.servers.setReachable(isReachable != 0, server: server == 0 ? nil : server)
    }
}
