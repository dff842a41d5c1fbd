package import BINWire
package import Scheduling

/// The router through which phones reach the floating addresses. It keeps each neighbour until another one is announced.
package final class PhoneRouter: @unchecked Sendable {
    fileprivate var neighbours: [IPAddress: PhoneInterface] = [:]

    /// Returns whether a phone gets an answer at an address.
    package func isServed(at address: IPAddress) -> Bool {
        guard let interface = neighbours[address], interface.isConnected, !interface.dropsPhones else { return false }
        return interface.answers(at: address)
    }
}

/// The interface of a host on the network of the phones, and the SIP sockets of its server.
package final class PhoneInterface: @unchecked Sendable {
    package let changes = Subscribers()
    package var exists = true { didSet { changes.ring() } }
    package var hasCarrier = true { didSet { changes.ring() } }
    /// The floating addresses that the host has at present.
    package var addresses: [IPAddress] {
        get { added.filter { expiries[$0].map { .now < $0 } ?? true } }
        set {
            added = newValue
            expiries = expiries.filter { newValue.contains($0.key) }
            changes.ring()
        }
    }
    private var added: [IPAddress] = []
    /// The times at which the system removes addresses.
    package var expiries: [IPAddress: TimePoint] = [:]
    /// Whether the interface receives broadcasts while it is cut off, as in another VLAN.
    package var hearsStrangers = false
    /// Whether the router answers ARP in that VLAN, too.
    package var hearsRouter = false
    /// Whether the switch passes no frame, although there is a carrier.
    package var isCutOff = false
    /// Whether a firewall drops the requests of other hosts.
    package var dropsPhones = false
    /// Whether the system refuses to add addresses.
    package var refusesAddresses = false
    package var runsServer = false
    /// The sockets whose workers are stuck, with the bytes that wait there.
    package var unreadBytes: [IPAddress: Int64] = [:]
    package unowned let router: PhoneRouter
    private var packets: UInt64 = 0

    init(on router: PhoneRouter) { self.router = router }

    package var isConnected: Bool { exists && hasCarrier && !isCutOff }

    /// The number of received packets. Phones send all the time.
    package var received: UInt64 {
        packets += isConnected || hearsStrangers ? 1 : 0
        return packets
    }

    package func announce(_ address: IPAddress) { if isConnected { router.neighbours[address] = self } }

    /// Delivers a request, and returns whether the server answers it.
    package func answers(at address: IPAddress) -> Bool {
        guard runsServer, addresses.contains(address) else { return false }
        unreadBytes[address]? += 500
        return unreadBytes[address] == nil
    }
}
