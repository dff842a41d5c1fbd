public import BINWire

/// A member of a cluster as a value without sockets, clocks or random sources.
///
/// After each call, the caller performs the ``actions`` in order and removes them. It must not make two calls at the
/// same time. It calls:
///
/// * ``start(at:)`` once, then ``tick(at:)`` at ``nextTick``, which any call may change;
/// * ``receive(_:_:from:at:)`` for each packet;
/// * ``leave(at:)`` before the member stops.
public protocol MemberStateMachine: Sendable {
    associatedtype Action: Sendable

    /// The actions that the caller has to perform, in this order.
    var actions: [Action] { get set }

    /// The time at which ``tick(at:)`` is due, in monotonic nanoseconds; nil if nothing is due.
    var nextTick: Int64? { get }

    mutating func start(at now: Instant)

    /// Performs all timed work that is due, such as pings and timeouts.
    mutating func tick(at now: Instant)

    /// Processes the received packet that is at the beginning of `bytes`.
    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant)

    /// Tells the other members that this one leaves. Afterwards, the member does nothing more.
    mutating func leave(at now: Instant)
}
