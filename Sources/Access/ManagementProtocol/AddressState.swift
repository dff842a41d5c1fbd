/// Whether a host has an address at which its server listens.
package enum AddressState: String, Hashable, Sendable {
    case missing
    /// The address is on an interface of a network, where the host answers ARP or neighbour discovery for it.
    case announced
    /// The address is on a loopback or dummy interface, as it is for anycast and behind a load balancer.
    case hidden
}
