package import BINCluster
package import BINTransport
package import BINWire
import Scheduling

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
    /// Returns the next packet, or nil at the end. It may block.
    /// - Throws: ``UnusablePacket`` to skip one packet. Any other error ends the delivery.
    mutating func next() throws -> OutgoingPacket?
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
        /// Whether sending has ended before the input.
        package var isCutShort = false
        /// Whether there were no packets to send.
        package var isEmpty = false
    }

    private let configuration: Configuration
    private let isStopped = Published(false)

    package init(_ configuration: Configuration) { self.configuration = configuration }

    /// Stops sending. Packets that are already queued on the connection are still delivered.
    package func stop() { isStopped.update { $0 = true } }

    /// Sends all packets of `supply`, unless ``stop()`` is called, and waits until they are delivered.
    /// - Parameter report: called with the reason for each skipped packet, and with warnings.
    /// - Throws: ``DeliveryFailure`` if sending cannot begin.
    package func send(
        _ supply: sending any PacketSupply, report: @escaping @Sendable (String) -> Void
    ) async throws -> Outcome {
        let feed = PacketFeed(supply, protectsServers: configuration.protectsServers, report)
        guard let framing = await finishing({ await feed.begin() }, unless: isStopped) else {
            let (leftOut, failure) = await feed.problems
            return Outcome(leftOut: leftOut, failure: failure, isEmpty: true)
        }
        // The input may be silent for long, and must not hide that the route has failed.
        let hasFailed = Published(false)
        let route = try await route(framing, hasFailed)
        var outcome = try await route.run { [isStopped] in
            await finishing({ await finishing({ await feed.send(to: route) }, unless: hasFailed) }, unless: isStopped)
        }
        outcome.isCutShort = await feed.hasMore
        let (leftOut, failure) = await feed.problems
        outcome.leftOut = leftOut
        outcome.failure = failure ?? outcome.failure
        return outcome
    }

    private func route(_ framing: Framing, _ hasFailed: Published<Bool>) async throws(DeliveryFailure)
        -> any DeliveryRoute
    {
        do {
            if let member = configuration.member { return try MemberRoute(configuration, member, framing: framing) }
            var sender = configuration.sender
            sender.framing = framing
            var control = OutletControl()
            control.isStopped = { [isStopped] in isStopped.value }
            control.onFailure = { hasFailed.update { $0 = true } }
            return DirectRoute(framing: framing, outlet: try await sender.outlet(control))
        } catch {
            throw DeliveryFailure(description: "cannot send to \(configuration.sender.target): \(SocketFailure(error))")
        }
    }
}

/// Returns the result of `work`, which is cancelled when a flag is set.
private func finishing<Result: Sendable>(_ work: @escaping @Sendable () async -> Result, unless flag: Published<Bool>)
    async -> Result
{
    let task = Task(operation: work)
    async let _ = {
        try await flag.wait { $0 }
        task.cancel()
    }()
    return await withTaskCancellationHandler(operation: { await task.value }, onCancel: task.cancel)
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
