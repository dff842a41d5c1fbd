import BINFailover
import BINMember
import BINMessages
import BINProvisioning
import BINWire
import LibC
import Scheduling

/// Carries out the steps of the ``NeighbourWatch`` of one address.
struct NeighbourDuty: Sendable {
    private let address: TagAddress
    private let clock = NodeClock()
    private var watch = NeighbourWatch()
    private var pings: [(neighbour: IPAddress, sentAt: Instant, hasEcho: @Sendable () -> Bool)] = []

    /// The time after which a ping counts as lost.
    private static let patience = Duration.seconds(1)

    init(_ address: TagAddress) { self.address = address }

    var isCutOff: Bool { watch.isCutOff }

    /// - Parameter isDoubted: whether another host gets no answer from the address.
    mutating func review(_ interface: InterfaceState?, isOwner: Bool, isDoubted: Bool) async {
        collectEchoes()
        if watch.needsNeighbours(of: interface, isOwner: isOwner, isDoubted: isDoubted, at: clock.now) {
            // Without the table, no answer could be seen.
            guard let known = await neighbours() else { return watch.noteUnasked() }
            // The link-local address of a router can work in the wrong VLAN, which shows nothing about IPv4.
            let alike = known.filter { hasSameFamily($0.address) }
            for neighbour in watch.take(watch.needsEcho && alike.count > 1 ? alike : known, at: clock.now) {
                do {
                    try await Current.onInterfaces { [address] host throws(SystemError) in
                        try host.ask(neighbour, beside: address)
                    }
                } catch {
                    watch.noteUnasked()
                }
                if watch.needsEcho { await ping(neighbour) }
            }
        } else if watch.needsSample(at: clock.now) {
            let known = await neighbours()?.map(\.address).filter(hasSameFamily) ?? []
            for neighbour in watch.sample(known, at: clock.now) { await ping(neighbour) }
        }
    }

    private func hasSameFamily(_ neighbour: IPAddress) -> Bool { neighbour.isIPv6 == address.address.isIPv6 }

    private func neighbours() async -> [NeighbourWatch.Neighbour]? {
        try? await Current.onInterfaces { [address] host throws(SystemError) in try host.neighbours(of: address) }
    }

    private mutating func ping(_ neighbour: IPAddress) async {
        guard hasSameFamily(neighbour) else { return }
        let now = clock.now
        do {
            let hasEcho = try await Current.onInterfaces { [address] host throws(SystemError) in
                try host.ping(neighbour, beside: address)
            }
            pings.append((neighbour, now, hasEcho))
        } catch {
            watch.noteUnpinged(neighbour)
        }
    }

    private mutating func collectEchoes() {
        for ping in exchange(&pings, with: []) {
            if ping.hasEcho() {
                watch.noteEcho(from: ping.neighbour, sentAt: ping.sentAt)
            } else if clock.now < ping.sentAt.advanced(by: Self.patience) {
                pings.append(ping)
            }
        }
    }
}
