import BINCluster
import BINTransport
import BINWire
import Scheduling

/// Sends the packets of a ``PacketSupply`` over a ``DeliveryRoute``, each when it is due.
actor PacketFeed {
    private let supply: SupplyReader
    private let report: @Sendable (String) -> Void
    private var upcoming: OutgoingPacket?
    private(set) var problems: (leftOut: Int, failure: String?) = (0, nil)
    /// Whether the end of the input has not been reached.
    private(set) var hasMore = true
    private let protectsServers: Bool
    private var crashGuard = CrashGuard()
    private var hasWarned = false

    init(_ supply: sending any PacketSupply, protectsServers: Bool, _ report: @escaping @Sendable (String) -> Void) {
        self.supply = SupplyReader(supply)
        self.report = report
        self.protectsServers = protectsServers
    }

    /// Fetches the first packet and returns its framing; nil if there are no packets.
    func begin() async -> Framing? {
        await advance()
        return upcoming?.framing
    }

    private func advance() async {
        upcoming = nil
        while problems.failure == nil, let item = try? await supply.next() {
            do {
                upcoming = try item.get()
                hasMore = upcoming != nil
                return
            } catch let error as UnusablePacket {
                leaveOut(error.description)
            } catch {
                problems.failure = "\(error)"
            }
        }
    }

    /// Sends all packets. Returns false if sending failed.
    func send(to route: any DeliveryRoute) async -> Bool {
        do throws(SendError) {
            let start = TimePoint.now
            while let packet = upcoming {
                if let due = packet.due, start + due > .now {
                    try await route.flush()
                    try? await Task.wait(until: start + due)
                }
                if Task.isCancelled { return true }
                try await send(packet, to: route)
                if supply.isDrained { try await route.flush() }
                await advance()
            }
            try await route.flush()
            return true
        } catch {
            if Task.isCancelled { return true }
            // The outcome of ``DeliveryRoute/run(_:)`` contains the reason why the route is closed.
            if error != .closed { problems.failure = "\(error)" }
            return false
        }
    }

    /// Sends a packet, or leaves it out if the target cannot receive it.
    private func send(_ packet: OutgoingPacket, to route: any DeliveryRoute) async throws(SendError) {
        guard packet.framing == route.framing else {
            return leaveOut(
                packet, "its framing is \(packet.framing), that of the first packet is \(route.framing)")
        }
        if protectsServers, let reason = await danger(of: packet, on: route) { return leaveOut(packet, reason) }
        do throws(SendError) {
            try await route.send(packet.bytes)
        } catch {
            switch error {
            case .tooLong, .refused: leaveOut(packet, "\(error)")
            case .closed, .cancelled, .queueFull, .failed: throw error
            }
        }
    }

    /// Returns why a packet must not reach a server; nil if it may.
    private func danger(of packet: OutgoingPacket, on route: any DeliveryRoute) async -> String? {
        let bytes = packet.bytes
        guard let header = try? PacketHeader(datagram: bytes.span.bytes, framing: packet.framing) else { return nil }
        if crashGuard.countsProfiles(bytes.span.bytes, header) {
            crashGuard = await route.informedGuard()
            if Task.isCancelled { return "its check was interrupted" }
        }
        switch crashGuard.verdict(on: bytes.span.bytes, header) {
        case .refused(let reason): return reason
        case .unknown(let profile) where !hasWarned:
            hasWarned = true
            report(
                "warning: if the profile '\(profile)' has values, a count without one crashes servers. This is unknown, "
                    + "because no broadcast of the target was heard; only members hear them")
            return nil
        case .unknown, .harmless: return nil
        }
    }

    private func leaveOut(_ packet: OutgoingPacket, _ reason: String) {
        leaveOut("a packet of \(packet.bytes.count) bytes is left out: \(reason)")
    }

    private func leaveOut(_ sentence: String) {
        problems.leftOut += 1
        report(sentence)
    }
}
