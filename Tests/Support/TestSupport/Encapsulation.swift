/// The headers that networks put around an IP packet.
public enum Encapsulation: CaseIterable, Sendable {
    case ipInIP, ipInIPv6, gre, greWithAllFields, greBridge, erspan1, erspan2, erspan3, erspan3WithSubheader
    case vxlan, vxlanOfLinux, vxlanOverIPv6, vxlanWithProtocol, geneve, geneveWithOptions

    /// Returns an IP packet that carries `packet`.
    public func wrap(_ packet: [UInt8]) -> [UInt8] {
        let isIPv6 = packet.first.map { $0 >> 4 == 6 } ?? false
        let type: [UInt8] = isIPv6 ? [0x86, 0xDD] : [0x08, 0]
        let frame = Self.zeros(12) + type + packet
        let vxlan = [8, 0, 0, 0, 0, 0, 1, 0] + frame
        let erspan3: [UInt8] = [0x10, 0, 0x22, 0xEB, 0, 0, 0, 1, 0x20] + Self.zeros(10)
        switch self {
        case .ipInIP: return Self.ipv4(isIPv6 ? 41 : 4, packet)
        case .ipInIPv6: return Self.ipv6(isIPv6 ? 41 : 4, packet)
        case .gre: return Self.ipv4(47, [0, 0] + type + packet)
        case .greWithAllFields: return Self.ipv6(47, [0xB0, 0] + type + Self.zeros(12) + packet)
        case .greBridge: return Self.ipv4(47, [0x20, 0, 0x65, 0x58, 0, 0, 0, 7] + frame)
        case .erspan1: return Self.ipv4(47, [0, 0, 0x88, 0xBE] + frame)
        case .erspan2: return Self.ipv4(47, [0x10, 0, 0x88, 0xBE, 0, 0, 0, 1, 0x10] + Self.zeros(7) + frame)
        case .erspan3: return Self.ipv4(47, erspan3 + [0] + frame)
        case .erspan3WithSubheader: return Self.ipv4(47, erspan3 + [1] + Self.zeros(8) + frame)
        case .vxlan: return Self.ipv4(17, Self.udp(4789, vxlan))
        case .vxlanOfLinux: return Self.ipv4(17, Self.udp(8472, vxlan))
        case .vxlanOverIPv6: return Self.ipv6(17, Self.udp(4789, vxlan))
        case .vxlanWithProtocol: return Self.ipv4(17, Self.udp(4790, [12, 0, 0, isIPv6 ? 2 : 1, 0, 0, 1, 0] + packet))
        case .geneve: return Self.ipv4(17, Self.udp(6081, [0, 0, 0x65, 0x58, 0, 0, 1, 0] + frame))
        case .geneveWithOptions: return Self.ipv4(17, Self.udp(6081, [8, 0, 0x65, 0x58] + Self.zeros(36) + frame))
        }
    }

    /// Returns a frame of link type 239: a prefix attribute, and then the packet.
    public static func netfilterLog(_ packet: [UInt8], bigEndian: Bool) -> [UInt8] {
        func attribute(_ type: Int, _ value: [UInt8]) -> [UInt8] {
            let head = [value.count + 4, type].flatMap { bigEndian ? number($0) : number($0).reversed() }
            return head + value + zeros(-value.count & 3)
        }
        return [2, 0, 0, 0] + attribute(10, [65, 0]) + attribute(9, packet)
    }

    private static func ipv4(_ transport: UInt8, _ payload: [UInt8]) -> [UInt8] {
        let rest: [UInt8] = [0, 0, 0, 0, 64, transport, 0, 0, 198, 51, 100, 1, 198, 51, 100, 2]
        return [0x45, 0] + number(20 + payload.count) + rest + payload
    }

    private static func ipv6(_ transport: UInt8, _ payload: [UInt8]) -> [UInt8] {
        [[0x60, 0, 0, 0], number(payload.count), [transport, 64], zeros(32), payload].flatMap { $0 }
    }

    private static func udp(_ port: Int, _ payload: [UInt8]) -> [UInt8] {
        [50_000, port, 8 + payload.count, 0].flatMap(number) + payload
    }

    private static func number(_ value: Int) -> [UInt8] {
        [UInt8(truncatingIfNeeded: value >> 8), UInt8(truncatingIfNeeded: value)]
    }

    private static func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
}
