/// A point in time. Callers pass it to replicas, which read no clock.
public struct ReplicaTime: Hashable, Codable, Comparable, Sendable {
    /// Milliseconds since 1970.
    public var milliseconds: UInt64

    public init(milliseconds: UInt64) { self.milliseconds = milliseconds }

    public init(seconds: UInt64) { milliseconds = seconds.multipliedReportingOverflow(by: 1000).partialValue }

    /// Whole seconds since 1970.
    public var seconds: UInt64 { milliseconds / 1000 }

    public static func < (left: Self, right: Self) -> Bool { left.milliseconds < right.milliseconds }

    func earlier(by milliseconds: UInt64) -> ReplicaTime {
        ReplicaTime(milliseconds: max(self.milliseconds, milliseconds) - milliseconds)
    }

    func advanced(by milliseconds: UInt64) -> ReplicaTime {
        let sum = self.milliseconds.addingReportingOverflow(milliseconds)
        return ReplicaTime(milliseconds: sum.overflow ? .max : sum.partialValue)
    }
}
