package import BINWire
package import ManagementProtocol
import ServerFacts

/// Which hosts have the addresses of their servers' sockets, and which of these addresses move between hosts.
struct HostAddresses: Sendable {
    /// The latest states, by node id. Hosts about which nothing is known have no entry.
    private(set) var states: [Int32: [IPAddress: AddressState]] = [:]
    /// The addresses that a host has lacked while its server listened there.
    private(set) var wereMissing: Set<IPAddress> = []
    /// The addresses that have left a host or arrived there.
    private(set) var haveMoved: Set<IPAddress> = []

    func wasHeld(_ address: IPAddress) -> Bool {
        haveMoved.contains(address) || states.values.contains { $0[address] ?? .missing != .missing }
    }

    /// - Parameter present: nil if nothing is known of the host.
    mutating func note(_ present: [IPAddress: AddressState]?, of node: Int32) {
        let former = exchange(&states[node], with: present)
        guard let present, present != former else { return }
        for (address, state) in present {
            if state == .missing { wereMissing.insert(address) }
            if let old = former?[address], (old == .missing) != (state == .missing) { haveMoved.insert(address) }
        }
        let listened = Set(states.values.flatMap(\.keys))
        wereMissing.formIntersection(listened)
        haveMoved.formIntersection(listened)
    }
}

/// An address at which servers listen, although it is meant for one host at a time.
struct FloatingAddress: Sendable {
    let address: IPAddress
    /// The state on the host of each server that listens there.
    let states: [Int32: AddressState]

    var holders: [Int32] { states.filter { $1 != .missing }.keys.sorted() }
}

/// A floating address, and the nodes whose hosts are known to have it.
package struct AddressOwner: Hashable, Sendable {
    package let address: IPAddress
    /// The sharing tag with which the agents move the address, without its cluster.
    package let tag: String?
    package let nodes: [Int32]
}

extension ObservedCluster {
    /// The floating addresses, including those that the agents move although no server names them.
    var addressOwners: [AddressOwner] {
        let moved = Dictionary(
            live.movedTags.compactMap { tag, address in address.map { ($0, tag) } }, uniquingKeysWith: min)
        return Set(floatingAddresses.map(\.address)).union(moved.keys).sorted { $0.isBefore($1) }.map { address in
            let states = live.hosts.states.compactMapValues { $0[address] }
            return AddressOwner(
                address: address, tag: moved[address], nodes: FloatingAddress(address: address, states: states).holders)
        }
    }

    /// Whether the host of the local server has the addresses of its sockets; nil if that is unknown.
    package var addressesOfHere: [IPAddress: AddressState]? { live.localNode.flatMap { live.hosts.states[$0] } }

    func sockets(of node: Int32) -> ObservedSockets? { live.examined[node].map { ObservedSockets($0.latest) } }

    /// The floating addresses of the hosts that are known, in a fixed order.
    var floatingAddresses: [FloatingAddress] {
        let known = live.hosts.states
        let sockets = Dictionary(
            uniqueKeysWithValues: known.keys.compactMap { id in self.sockets(of: id).map { (id, $0) } })
        // With ip_nonlocal_bind, servers may also list each other's own addresses, so that they accept each other's calls.
        let fixed = Set(live.servers.values.flatMap(\.urls.values).compactMap { IPAddress($0.host) })
            .union(sockets.values.flatMap(\.fixedAddresses)).union(sockets.values.flatMap(\.anycastAddresses))
        let advertised = Set(sockets.values.flatMap(\.advertisedAddresses))
        return Set(known.values.flatMap(\.keys)).subtracting(fixed).sorted { $0.isBefore($1) }.compactMap { address in
            let states = known.compactMapValues { $0[address] }
            // An advertised address that no host has ever had belongs to a NAT.
            guard !advertised.contains(address) || live.hosts.wasHeld(address) else { return nil }
            let isNamedTwice =
                states.count > 1 && states.keys.allSatisfy { sockets[$0]?.namedAddresses.contains(address) == true }
            let isFloating =
                live.hosts.wereMissing.contains(address)
                || isNamedTwice && states.values.allSatisfy { $0 == .announced } && !live.tagStates.isEmpty
            // Only the configuration tells anycast from a floating address.
            let mayBeAnycast = states.keys.contains {
                sockets[$0]?.isConfigurationKnown != true
                    && live.servers[$0]?.capabilities[SharedData.transactions] != nil
            }
            return isFloating && !mayBeAnycast ? FloatingAddress(address: address, states: states) : nil
        }
    }

    /// The addresses for anycast that some hosts lack. One that no host has ever had is idle, unless it is the only address.
    var withdrawnAnycastAddresses: [FloatingAddress] {
        let known = live.hosts.states
        let addresses = Set(known.keys.flatMap { sockets(of: $0)?.anycastAddresses ?? [] })
        let isServed = known.values.contains { $0.values.contains { $0 != .missing } }
        return addresses.sorted { $0.isBefore($1) }.filter { live.hosts.wasHeld($0) || !isServed }
            .map { address in FloatingAddress(address: address, states: known.compactMapValues { $0[address] }) }
            .filter { $0.states.values.contains(.missing) }
    }

    /// Whether the addresses of all hosts are known, so that no other host can have one.
    var knowsAllHosts: Bool {
        let guests = guests
        return ids.allSatisfy { guests.contains($0) || live.hosts.states[$0] != nil }
    }

    /// Returns the only host that has floating addresses; nil if there is none, or if there are several.
    var addressHolder: Int32? {
        let holders = Set(floatingAddresses.flatMap(\.holders))
        return holders.count == 1 ? holders.first : nil
    }
}
