package import BINCluster
package import BINTransport
package import BINWire
import Synchronization

package struct OutgoingPacket: Sendable {
    package var bytes: [UInt8]
    package var framing: Framing
    /// The time from the start of the delivery until the packet is sent; nil to send it at once.
    package var due: Duration?

    package init(bytes: [UInt8], framing: Framing, due: Duration? = nil) {
        self.bytes = bytes
        self.framing = framing
        self.due = due
    }
}

/// Produces the packets that a ``PacketDelivery`` sends.
package protocol PacketSupply {
    /// Returns the next packet, or nil at the end.
    /// - Throws: ``UnusablePacket`` to skip one packet. Any other error ends the delivery.
    mutating func next() throws -> OutgoingPacket?

    /// Whether ``next()`` never waits for input. Only then may earlier packets wait for the next one, to be sent together.
    var isImmediate: Bool { get }
}

extension PacketSupply {
    package var isImmediate: Bool { false }
}

/// The reason why a packet is skipped.
package struct UnusablePacket: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Sends packets to one target: as datagrams, over a TCP or TLS connection, or as a member of the target's cluster.
package final class PacketDelivery: Sendable {
    package struct Configuration: Sendable {
        package var sender: PacketSender
        /// The cluster member that sends the packets. Its only other node is the target. If nil, no cluster is joined.
        package var member: MemberConfiguration?
        /// The maximum number of unconfirmed packets. Used only when sending as a member.
        package var window = 200
        /// The timeout for the answer of the target. Used only when sending as a member.
        package var answerTimeout: Duration = .seconds(20)
        /// Whether packets that crash servers are left out.
        package var protectsServers = true

        package init(target: BINEndpoint) { sender = PacketSender(to: target) }
    }

    package struct Outcome: Sendable {
        package var sent = 0
        package var lost = 0
        /// The number of skipped packets: they could not be created, or the target cannot receive them.
        package var leftOut = 0
        /// The reason why packets were lost or sending stopped.
        package var failure: String?
        /// Whether there were no packets to send.
        package var isEmpty = false
    }

    private let configuration: Configuration
    private let state = Mutex<(isStopped: Bool, task: Task<Bool, Never>?)>((false, nil))

    package init(_ configuration: Configuration) { self.configuration = configuration }

    /// Stops sending. Packets that are already queued on the connection are still delivered.
    package func stop() {
        let task = state.withLock { state in
            state.isStopped = true
            return state.task
        }
        task?.cancel()
    }

    /// Sends all packets of `supply`, unless ``stop()`` is called, and waits until they are delivered.
    /// - Parameter report: called with the reason for each skipped packet, and with warnings.
    /// - Throws: ``DeliveryFailure`` if sending cannot begin.
    package func send(
        _ supply: sending any PacketSupply, report: @escaping @Sendable (String) -> Void
    ) async throws -> Outcome {
        let feed = PacketFeed(supply, protectsServers: configuration.protectsServers, report)
        guard let framing = await feed.begin() else {
            let (leftOut, failure) = await feed.problems
            return Outcome(leftOut: leftOut, failure: failure, isEmpty: true)
        }
        let route = try await route(framing)
        var outcome = try await route.run { await self.run(feed, to: route) }
        let (leftOut, failure) = await feed.problems
        outcome.leftOut = leftOut
        outcome.failure = failure ?? outcome.failure
        return outcome
    }

    private func run(_ feed: PacketFeed, to route: any DeliveryRoute) async -> Bool {
        let task = Task { await feed.send(to: route) }
        let isStopped = state.withLock { state in
            state.task = task
            return state.isStopped
        }
        if isStopped { task.cancel() }
        return await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
    }

    private func route(_ framing: Framing) async throws(DeliveryFailure) -> any DeliveryRoute {
        do {
            if let member = configuration.member { return try MemberRoute(configuration, member, framing: framing) }
            var sender = configuration.sender
            sender.framing = framing
            return DirectRoute(
                framing: framing, outlet: try await sender.outlet { self.state.withLock { $0.isStopped } })
        } catch {
            throw DeliveryFailure(description: "cannot send to \(configuration.sender.target): \(SocketFailure(error))")
        }
    }
}

/// The reason why a ``PacketDelivery`` cannot begin.
package struct DeliveryFailure: Error, CustomStringConvertible {
    package let description: String
}

/// A way to send packets to a target: over UDP, over a stream or as a cluster member.
protocol DeliveryRoute: Sendable {
    /// The framing that every packet sent on this route must have.
    var framing: Framing { get }

    /// Connects to the target and calls `feed`. Except over UDP, then waits until the packets are delivered.
    /// - Parameter feed: sends all packets; returns false if sending failed.
    func run(_ feed: @escaping @Sendable () async -> Bool) async throws -> PacketDelivery.Outcome

    /// Waits until the target can accept another packet, then sends one. It may be kept until ``flush()``.
    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError)

    /// Sends the packets that were kept.
    nonisolated(nonsending) func flush() async throws(SendError)

    /// Returns a guard that knows the profiles which the target broadcasts. Only a member hears them.
    func informedGuard() async -> CrashGuard
}

extension DeliveryRoute {
    func informedGuard() async -> CrashGuard { CrashGuard() }

    nonisolated(nonsending) func flush() async throws(SendError) {}
}
