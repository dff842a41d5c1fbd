package import BINWire

/// Whether a host has an address at which its server listens.
package enum AddressState: String, Hashable, Sendable {
    case missing
    /// The address is on an interface of a network, where the host answers ARP or neighbour discovery for it.
    case announced
    /// The address is on a loopback or dummy interface. Anycast and load balancers use such addresses.
    case hidden

    /// Returns the addresses in the text of `/proc/net/if_inet6` that take no packets, because another host may have them.
    package static func tentativeAddresses(in table: [UInt8]) -> Set<IPAddress> {
        let (optimistic, tentative): (UInt32, UInt32) = (0x04, 0x40)
        var (usable, unusable) = (Set<IPAddress>(), Set<IPAddress>())
        for line in String(decoding: table, as: UTF8.self).split(separator: "\n") {
            // Address, interface, length of the prefix, scope and flags.
            let words = line.split(separator: " ")
            guard words.count > 4, let flags = UInt32(words[4], radix: 16),
                let high = UInt64(words[0].prefix(16), radix: 16), let low = UInt64(words[0].dropFirst(16), radix: 16)
            else { continue }
            let address = IPAddress(ipv6High: high, low: low)
            if flags & (tentative | optimistic) == tentative {
                unusable.insert(address)
            } else {
                usable.insert(address)
            }
        }
        return unusable.subtracting(usable)
    }
}
