import BINMessages
public import BINReplica
import BINWire

// Former names, which released programs use.

extension Mirror {
    @_disfavoredOverload
    @available(*, deprecated, message: "pass a ReadableReplica")
    public convenience init(
        to sink: any RecordSink, batchLimit: Int = 20_000, interval: Duration = .milliseconds(50),
        of snapshot: @escaping @Sendable () -> Replica
    ) {
        self.init(to: sink, batchLimit: batchLimit, interval: interval, of: Snapshots(take: snapshot))
    }
}

private struct Snapshots: ReadableReplica {
    let take: @Sendable () -> Replica

    func read<Result, Failure: Error>(_ body: (borrowing Replica) throws(Failure) -> Result) throws(Failure) -> Result {
        try body(take())
    }
}

#if SQLite
    extension SQLiteStore {
        @available(*, deprecated, message: "use profiles()")
        public func forEachProfile(_ body: (ProfileRecord) -> Bool) throws(StoreFailure) {
            _ = try profiles().allSatisfy(body)
        }

        @available(*, deprecated, message: "use pipes()")
        public func forEachPipe(_ body: (PipeRecord) -> Bool) throws(StoreFailure) {
            _ = try pipes().allSatisfy(body)
        }

        @available(*, deprecated, message: "use count(of:at:)")
        public func contactCount() throws(StoreFailure) -> Int {
            try count(of: .contacts, at: 0)
        }

        @discardableResult
        @available(*, deprecated, message: "use endResync(of:_:)")
        public func endResync(of kind: RecordKind) throws(StoreFailure) -> Int {
            try endResync(of: kind, Replica(ReplicaConfiguration(release: .newest, seed: 0)))
        }
    }

#endif

#if Redis
    @available(*, deprecated, message: "use RedisLocation")
    public struct RedisAddress: Hashable, Sendable, CustomStringConvertible {
        public var host: String
        public var port: Int32

        public init(_ host: String, _ port: Int32) {
            self.host = host
            self.port = port
        }

        public var description: String { server.description }
        fileprivate var server: HostAndPort { HostAndPort(host, Int(port)) }
    }

    extension RedisReader {
        @available(*, deprecated, message: "pass a RedisLocation")
        public init(_ addresses: [RedisAddress]) throws(StoreFailure) {
            try self.init(RedisLocation(addresses.map(\.server)))
        }
    }

    extension RedisStore {
        @available(*, deprecated, message: "pass a RedisLocation")
        public init(_ addresses: [RedisAddress], name: String) throws(StoreFailure) {
            try self.init(RedisLocation(addresses.map(\.server)), name: name)
        }
    }

#endif
