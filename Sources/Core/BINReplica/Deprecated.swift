public import BINMessages

// Former names, which released programs use.

@available(*, deprecated, renamed: "ReplicaChange.Reason")
public typealias ReplicaRefusal = ReplicaChange.Reason

extension ReplicaChange.Reason {
    @available(*, deprecated, message: "use the error itself")
    public var reason: Self {
        self
    }
}

@available(*, deprecated, message: "use PipeRecord")
public struct PipeStatus: Hashable, Sendable {
    public var own: PipeCount
    public var total: Int
}

@available(*, deprecated, message: "use ProfileRecord")
public struct ProfileSize: Hashable, Sendable {
    public var own: ProfileCount
    public var total: Int
}

extension ContactStore {
    @available(*, deprecated, message: "use tombstoneCount")
    public var traceCount: Int {
        tombstoneCount
    }
}

extension ReplicaConfiguration {
    @available(*, deprecated, message: "use sockets")
    public var ownSockets: Set<String>? {
        get { sockets.names }
        set { sockets = newValue.map { NodeSockets($0) } ?? .all }
    }
}

extension Replica {
    @available(*, deprecated, message: "use record(of:)")
    public func append(_ changes: ReplicaChanges, to records: inout [RecordChange]) {
        records += changes.changes.compactMap { record(of: $0) }
    }
}

@available(*, deprecated, message: "use record(of:at:) or records(at:)")
extension PipeStore {
    public func counts(of name: String, at now: ReplicaTime) -> [Int32: Int] { record(of: name, at: now)?.nodes ?? [:] }

    public func count(of name: String, from node: Int32, at now: ReplicaTime) -> Int {
        counts(of: name, at: now)[node] ?? 0
    }

    public func status(of name: String, at now: ReplicaTime) -> PipeStatus? {
        pipes[name].map { PipeStatus(own: count(name, $0), total: record(of: name, at: now)?.total ?? 0) }
    }

    public func statuses(at now: ReplicaTime) -> [PipeStatus] {
        pipes.sorted.compactMap { status(of: $0.name, at: now) }
    }
}

@available(*, deprecated, message: "use record(of:value:at:), records(at:) or round()")
extension ProfileStore {
    public var names: [String] { order }

    public func round(at now: ReplicaTime) -> [ProfileCount] { round() }

    public func counts(of profile: String, value: String? = nil, at now: ReplicaTime) -> [Int32: Int] {
        record(of: profile, value: value, at: now).nodes
    }

    public func sizes(of profile: String, at now: ReplicaTime) -> [ProfileSize] {
        records(at: now).filter { $0.profile == profile }.map { record in
            let own = Int32(clamping: record.nodes.values.reduce(record.total, -))
            return ProfileSize(
                own: ProfileCount(profile: profile, value: record.value, count: own), total: record.total)
        }
    }
}
