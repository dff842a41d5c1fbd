package import BINWire

/// The floating address that the host of a tag's owner has.
package struct TagAddress: Hashable, Sendable, CustomStringConvertible {
    package let address: IPAddress
    package let prefixLength: UInt8
    package var interface: String

    /// Parses `10.0.0.100` or `10.0.0.100/24`. Returns nil for other texts, and for addresses that cannot move.
    package init?(_ text: String, on interface: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let address = parts.first.flatMap({ IPAddress($0) }), !address.isLoopback,
            address != .unspecified, address != IPAddress("::")
        else { return nil }
        let longest: UInt8 = address.isIPv6 ? 128 : 32
        guard let length = parts.count == 2 ? UInt8(parts[1]) : longest, (1...longest).contains(length) else {
            return nil
        }
        if !address.isIPv6, length < 31, case let host = UInt64(UInt32.max >> length),
            [0, host].contains(address.low & host)
        {
            return nil
        }
        self.address = address
        self.interface = interface
        prefixLength = length
    }

    /// Returns whether Linux accepts a name for an interface.
    package static func isInterface(_ name: String) -> Bool {
        (1...15).contains(name.utf8.count) && name.utf8.allSatisfy { $0 > 0x20 && !"/:".utf8.contains($0) }
    }

    package var description: String { "\(address)/\(prefixLength)" }
}

extension TagAddress {
    /// Reads the keys `address` and `interface` of a tag; nil if it has neither.
    init?(of tag: YAMLValue) throws(ProvisioningError) {
        guard let given = tag["address"] ?? tag["interface"] else { return nil }
        guard let address = tag["address"], let interface = tag["interface"] else {
            throw given.error("a tag needs both address and interface, such as 10.0.0.100/24 and eth0")
        }
        guard let name = interface.word, Self.isInterface(name) else {
            throw interface.error("interface needs the name of a network interface, such as eth0")
        }
        guard let parsed = TagAddress(try address.text(), on: name) else {
            throw address.error("address needs a floating IP address, such as 10.0.0.100 or 10.0.0.100/24")
        }
        self = parsed
    }
}
