import BINMessages
import BINWire

/// The rate-limit pipes with the counts of all nodes (Spec/ratelimit.md).
public struct PipeStore: Sendable {
    package let parameters: PipeParameters
    private let retention: PipeRetention
    private(set) var pipes: NameTable<PipeCounter>
    /// Whether names that are not UTF-8 are accepted.
    var keepsAllNames = false
    /// Whether pipes take the present limits of their senders. A server keeps the first one (RL-12).
    package var followsLimits = false

    init(release: Release, parameters: PipeParameters, seed: UInt64) {
        (self.parameters, pipes) = (parameters, NameTable(seed: seed))
        retention = PipeRetention(release)
    }

    public var count: Int { pipes.count }

    /// Returns the index of the new pipe, or nil if there are too many.
    private mutating func add(_ pipe: PipeCounter, as name: String) -> Int? {
        pipes.count < parameters.pipeLimit ? pipes.add(pipe, as: name) : nil
    }

    // MARK: Lists

    public func record(of name: String, at now: ReplicaTime) -> PipeRecord? {
        pipes[name].map { record(name, $0, now) }
    }

    /// Returns all pipes, ordered by name.
    public func records(at now: ReplicaTime) -> [PipeRecord] {
        pipes.sorted.map { record($0.name, $0.value, now) }
    }

    private func record(_ name: String, _ pipe: PipeCounter, _ now: ReplicaTime) -> PipeRecord {
        PipeRecord(
            name: name, algorithm: pipe.algorithm, limit: pipe.limit, flags: pipe.flags,
            total: pipe.total(at: now, parameters),
            nodes: pipe.peers.counts(at: now, expiry: parameters.peerExpiry), time: now)
    }

    // MARK: From peers

    /// Applies the pipe counts that a peer sent (RL-12, RL-13).
    mutating func apply(
        _ records: [PipeEntry], _ packet: RawSpan, from node: Int32, hasFlags: Bool, at now: ReplicaTime,
        _ changes: inout ReplicaChanges
    ) {
        for record in records {
            guard let index = use(record, packet, hasFlags, now, &changes) else { continue }
            let before = pipes.values[index].peers.set(node, record.counter, at: now)
            note(index, before, record.counter, &changes)
            if followsLimits, followLimit(record, at: index, from: node, now) {
                changes.append(.pipe(pipes.name(at: index)), .updated)
            }
        }
    }

    /// Takes the limit of a sender if it is the one in use. Returns whether the limit has changed.
    ///
    /// An idle node repeats the limit of its last request. So the limit follows one node, until that is idle while
    /// another one counts, or falls silent.
    private mutating func followLimit(
        _ record: PipeEntry, at index: Int, from node: Int32, _ now: ReplicaTime
    ) -> Bool {
        let (origin, isOther) = (pipes.values[index].limitOrigin, pipes.values[index].limit != record.limit)
        if let origin, origin != node {
            guard isOther || record.counter > 0 else { return false }
            let count = pipes.values[index].peers.count(of: origin, at: now, expiry: parameters.peerExpiry)
            guard count.map({ $0 <= 0 && record.counter > 0 }) ?? true else { return false }
        } else if origin != nil, !isOther {
            return false
        }
        (pipes.values[index].limit, pipes.values[index].limitOrigin) = (record.limit, node)
        return isOther
    }

    /// Applies the pipe counts that another cluster sent (RL-5).
    mutating func apply(
        _ aggregate: PipeAggregate, _ packet: RawSpan, at now: ReplicaTime, _ changes: inout ReplicaChanges
    ) {
        guard parameters.usesBridges else { return changes.ignore(.packet, .bridgingOff) }
        for record in aggregate.pipes {
            guard let index = use(record, packet, true, now, &changes) else { continue }
            let before = pipes.values[index].clusters.set(aggregate.sourceCluster, record.counter, at: now)
            note(index, before, record.counter, &changes)
        }
    }

    /// Notes the use of a received pipe, and creates the pipe if it is new. Returns its index, or nil if it is ignored.
    @inline(__always)
    private mutating func use(
        _ record: PipeEntry, _ packet: RawSpan, _ hasFlags: Bool, _ now: ReplicaTime, _ changes: inout ReplicaChanges
    ) -> Int? {
        let bytes = packet.extracting(record.name.range)
        if let index = pipes.index(of: bytes) {
            pipes.values[index].lastUse = now
            return index
        }
        guard let name = bytes.name(keepingAll: keepsAllNames) else {
            changes.ignore(.packet, .nameNotUTF8)
            return nil
        }
        let new = PipeCounter(
            algorithm: PipeAlgorithm(rawValue: record.algorithm) ?? .none,
            flags: hasFlags ? PipeFlags(rawValue: record.flags & 3) : .bin, limit: record.limit, lastUse: now)
        guard let index = add(new, as: name) else {
            changes.ignore(.pipe(name), .limit(.pipes))
            return nil
        }
        changes.append(.pipe(name), .inserted)
        return index
    }

    @inline(__always)
    private func note(_ index: Int, _ before: Int32?, _ count: Int32, _ changes: inout ReplicaChanges) {
        guard before != count else { return }
        let subject = ReplicaChange.Subject.pipe(pipes.name(at: index))
        if before == nil { changes.ignore(subject, .limit(.peers)) } else { changes.append(subject, .updated) }
    }

    /// Replaces a pipe with `record`, or removes the pipe unless `isPresent`. Returns false if the store is full.
    mutating func set(_ record: PipeRecord, isPresent: Bool, at now: ReplicaTime) -> Bool {
        if let known = pipes.index(of: record.name) { pipes.remove(at: known) }
        guard isPresent else { return true }
        var pipe = PipeCounter(algorithm: record.algorithm, flags: record.flags, limit: record.limit, lastUse: now)
        pipe.peers = PeerCounts(record.nodes, at: now)
        _ = pipe.clusters.set(0, PeerCounts.rest(of: record.total, beside: record.nodes), at: now)
        return add(pipe, as: record.name) != nil
    }

    // MARK: Time

    /// Removes expired counts of other nodes (RL-15) and unused pipes (RL-17).
    mutating func expire(at now: ReplicaTime, into changes: inout ReplicaChanges) {
        for index in pipes.values.indices.reversed() {
            let pipe = pipes.values[index]
            let isOver: Bool
            switch retention {
            case .none: isOver = pipe.lastUse.advanced(by: parameters.pipeExpiry) < now
            case .interval:
                isOver =
                    pipe.lastUse.advanced(by: parameters.pipeExpiry).advanced(by: parameters.interval) < now
            case .peers:
                let expiry = max(parameters.peerExpiry, parameters.usesBridges ? parameters.bridgeExpiry : 0)
                isOver = pipe.lastUse.advanced(by: expiry) < now
            }
            if isOver {
                changes.append(.pipe(pipes.name(at: index)), .expired)
                pipes.remove(at: index)
            } else if pipe.hasExpiredPeers(at: now, parameters) {
                pipes.values[index].forgetPeers(at: now, parameters)
                changes.append(.pipe(pipes.name(at: index)), .updated)
            }
        }
    }
}
