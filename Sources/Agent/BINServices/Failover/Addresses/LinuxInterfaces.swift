import BINFailover
import BINProvisioning
import BINWire
import LibC

/// The interfaces of this machine. The numbers in the messages are those of rtnetlink(7).
struct LinuxInterfaces: HostInterfaces {
    private enum Request {
        static let (getLink, setLink): (UInt16, UInt16) = (18, 19)
        static let (newAddress, deleteAddress, getAddress): (UInt16, UInt16, UInt16) = (20, 21, 22)
        static let (newNeighbour, getNeighbour): (UInt16, UInt16) = (28, 30)
    }

    func changes() throws(SystemError) -> AsyncStream<Void> { try RouteSocket.changes() }

    // MARK: Addresses

    func state(of floating: TagAddress) throws(SystemError) -> InterfaceState? {
        do throws(SystemError) {
            let socket = try RouteSocket()
            let index = try floating.interfaceIndex
            guard let link = try socket.ask(Request.getLink, Self.link(index)).first else { return nil }
            var state = InterfaceState()
            // The attributes are IFLA_ADDRESS and IFLA_STATS64.
            state.identity = [UInt8](littleEndian: index) + (link[1] ?? [])
            state.received = link[23]?.number(at: 0, width: 8) ?? 0
            // IFF_LOWER_UP ends at once with the carrier. IFF_RUNNING follows later, but also knows of 802.1X.
            let flags = link.number(at: 8, width: 4)
            (state.isUp, state.hasCarrier) = (flags & 1 != 0, flags & 0x10041 == 0x10041)
            if let flags = try entries(of: floating, on: index, socket).first?.number(at: 2, width: 1) {
                // The flags are IFA_F_DADFAILED and IFA_F_TENTATIVE.
                state.address = flags & 0x08 != 0 ? .duplicate : flags & 0x40 != 0 ? .tentative : .usable
            }
            return state
        } catch  where error.code == ENODEV {
            return nil
        }
    }

    /// Returns each entry of an address. Another program may have added it with another prefix.
    private func entries(of floating: TagAddress, on index: UInt32, _ socket: borrowing RouteSocket) throws(SystemError)
        -> [RouteSocket.Message]
    {
        // An IPv6 address without a peer has IFA_ADDRESS instead of IFA_LOCAL.
        try socket.ask(Request.getAddress, flags: RouteSocket.dump, Self.address(floating, prefix: 0, on: index)).filter
        {
            $0.number(at: 4, width: 4) == index && $0[2] ?? $0[1] == floating.address.networkBytes
        }
    }

    func perform(_ action: AddressKeeper.Action, on floating: TagAddress) throws(SystemError) {
        switch action {
        case .add: try add(floating, prefix: floating.prefixLength)
        case .announce: try AddressAnnouncement(floating).send()
        case .remove: do { try remove(floating) } catch  where [ENODEV, EADDRNOTAVAIL].contains(error.code) {}
        }
    }

    func limit(_ floating: TagAddress, to lifetime: Duration?) throws(SystemError) {
        let socket = try RouteSocket()
        let index = try floating.interfaceIndex
        for entry in try entries(of: floating, on: index, socket) {
            protectOthers(from: entry, of: floating, on: index, socket)
            let seconds = lifetime.map { UInt32(clamping: $0.components.seconds) } ?? .max
            try add(floating, prefix: UInt8(entry.number(at: 1, width: 1)), seconds: seconds)
        }
    }

    private func add(_ floating: TagAddress, prefix: UInt8, seconds: UInt32 = .max) throws(SystemError) {
        var fixed = Self.address(floating, prefix: prefix, on: try floating.interfaceIndex)
        // IFA_F_NODAD makes an address of IPv6 usable at once. Without a preferred lifetime, it is never chosen as the source
        // of other connections.
        if floating.address.isIPv6 { fixed[2] = 2 }
        let lifetimes = [floating.address.isIPv6 ? 0 : seconds, seconds, 0, 0].flatMap { [UInt8](littleEndian: $0) }
        // The attributes are IFA_LOCAL and IFA_CACHEINFO.
        let attributes = RouteSocket.attribute(2, floating.address.networkBytes) + RouteSocket.attribute(6, lifetimes)
        try RouteSocket().ask(Request.newAddress, flags: RouteSocket.createOrReplace, fixed, attributes)
    }

    /// Linux removes all secondary addresses of a subnet with the first one, unless promote_secondaries is set.
    private func protectOthers(
        from entry: RouteSocket.Message, of floating: TagAddress, on index: UInt32, _ socket: borrowing RouteSocket
    ) {
        guard !floating.address.isIPv6, entry.number(at: 2, width: 1) & 1 == 0 else { return }
        // The attributes are IFLA_AF_SPEC, AF_INET, IFLA_INET_CONF and IPV4_DEVCONF_PROMOTE_SECONDARIES.
        let setting = [20, 1, 2, 26].reduce([1, 0, 0, 0]) { RouteSocket.attribute($1, $0) }
        _ = try? socket.ask(Request.setLink, Self.link(index), setting)
    }

    private func remove(_ floating: TagAddress) throws(SystemError) {
        let socket = try RouteSocket()
        let index = try floating.interfaceIndex
        for entry in try entries(of: floating, on: index, socket) {
            protectOthers(from: entry, of: floating, on: index, socket)
            let fixed = Self.address(floating, prefix: UInt8(entry.number(at: 1, width: 1)), on: index)
            try socket.ask(Request.deleteAddress, fixed, RouteSocket.attribute(2, floating.address.networkBytes))
        }
    }

    // MARK: Neighbours

    func neighbours(of floating: TagAddress) throws(SystemError) -> [NeighbourWatch.Neighbour] {
        let index = try floating.interfaceIndex
        let socket = try RouteSocket()
        // An entry stays when a floating address moves to this host, which would then answer its own pings.
        let own = try socket.ask(Request.getAddress, flags: RouteSocket.dump, [UInt8](repeating: 0, count: 8))
            .compactMap { $0[2] ?? $0[1] }
        // The attribute NDA_IFINDEX selects the interface.
        let all = try socket.ask(
            Request.getNeighbour, flags: RouteSocket.dump, [UInt8](repeating: 0, count: 12),
            RouteSocket.attribute(8, [UInt8](littleEndian: index)))
        // The states are NUD_REACHABLE, NUD_STALE, NUD_DELAY and NUD_PROBE. NTF_EXT_LEARNED marks an entry of another program.
        let learned = all.filter {
            $0.number(at: 4, width: 4) == index && [2, 4, 8, 16].contains($0.number(at: 8, width: 2))
                && $0.number(at: 10, width: 1) & 0x10 == 0
        }
        // NDA_CACHEINFO has the time since the last use, and NDA_DST the address.
        func idleTime(_ entry: RouteSocket.Message) -> UInt64 { entry[3]?.number(at: 4, width: 4) ?? .max }
        return learned.sorted { idleTime($0) < idleTime($1) }.compactMap { entry in
            guard let bytes = entry[1], bytes.count == 4 || bytes.count == 16, !own.contains(bytes) else { return nil }
            let (high, low) = (bytes.number(at: 0, width: 8).byteSwapped, bytes.number(at: 8, width: 8).byteSwapped)
            let address = bytes.count == 4 ? IPAddress(ipv4: UInt32(high >> 32)) : IPAddress(ipv6High: high, low: low)
            return NeighbourWatch.Neighbour(address, isReachable: entry.number(at: 8, width: 2) == 2)
        }
    }

    func ask(_ neighbour: IPAddress, beside floating: TagAddress) throws(SystemError) {
        let start = [Self.family(of: neighbour), 0, 0, 0] + [UInt8](littleEndian: try floating.interfaceIndex)
        let socket = try RouteSocket()
        let address = RouteSocket.attribute(1, neighbour.networkBytes)
        // The state NUD_PROBE makes Linux ask a known neighbour at once. The flag NTF_USE looks for an unknown one.
        do { try socket.ask(Request.newNeighbour, flags: 0x100, start + [16, 0, 0, 0], address) } catch {
            try socket.ask(Request.newNeighbour, flags: RouteSocket.createOrReplace, start + [0, 0, 1, 0], address)
        }
    }

    func ping(_ neighbour: IPAddress, beside floating: TagAddress) throws(SystemError) -> @Sendable () -> Bool {
        let index = try floating.interfaceIndex
        let socket = try RawSocket(icmpBeside: neighbour)
        try socket.set(SO_BINDTODEVICE, at: SOL_SOCKET, to: Array(floating.interface.utf8))
        // A host that has lost the floating address sends from an address of its own.
        _ = try? socket.bind(to: RawSocket.address(floating.address, on: index))
        let target = RawSocket.address(neighbour, on: index)
        try socket.connect(to: target)
        // An echo request. The kernel computes the checksum only for IPv6.
        try socket.send(neighbour.isIPv6 ? [128, 0, 0, 0, 0, 1, 0, 1] : [8, 0, 0xF7, 0xFD, 0, 1, 0, 1], to: target)
        return {
            // Other messages of the neighbour can come first. Those of IPv4 begin with the IP header.
            (0..<32).lazy.compactMap { _ in socket.receive() }.contains { packet in
                neighbour.isIPv6 ? packet[0] == 129 : packet.dropFirst(Int(packet[0] & 15) * 4).first == 0
            }
        }
    }

    // MARK: The fixed parts of messages

    private static func family(of address: IPAddress) -> UInt8 { UInt8(address.isIPv6 ? AF_INET6 : AF_INET) }

    private static func link(_ index: UInt32) -> [UInt8] {
        [0, 0, 0, 0] + [UInt8](littleEndian: index) + [UInt8](repeating: 0, count: 8)
    }

    private static func address(_ floating: TagAddress, prefix: UInt8, on index: UInt32) -> [UInt8] {
        [family(of: floating.address), prefix, 0, 0] + [UInt8](littleEndian: index)
    }
}
