package import BINFailover
package import BINProvisioning
package import BINWire
package import LibC
import Scheduling

/// The network interfaces of a host, as far as floating addresses need them. Tests replace them with a simulated host.
///
/// All calls but ``changes()`` block.
package protocol HostInterfaces: Sendable {
    /// Returns nil if the host has no such interface.
    func state(of floating: TagAddress) throws(SystemError) -> InterfaceState?
    func perform(_ action: AddressKeeper.Action, on floating: TagAddress) throws(SystemError)
    /// Lets the system remove an address that the interface has, after a time; nil for never.
    func limit(_ floating: TagAddress, to lifetime: Duration?) throws(SystemError)

    /// Returns the neighbours on the interface of an address, the most recently used one first.
    /// The addresses of this host are left out.
    func neighbours(of floating: TagAddress) throws(SystemError) -> [NeighbourWatch.Neighbour]
    /// Makes the system find out whether a neighbour is still there.
    func ask(_ neighbour: IPAddress, beside floating: TagAddress) throws(SystemError)
    /// Sends a ping, and returns a function that tells without blocking whether its echo has come.
    func ping(_ neighbour: IPAddress, beside floating: TagAddress) throws(SystemError) -> @Sendable () -> Bool

    /// Returns a stream that has an element after each change of an interface or an address.
    func changes() throws(SystemError) -> AsyncStream<Void>
}

extension Current {
    static var interfaces: any HostInterfaces { runtime as? any HostInterfaces ?? LinuxInterfaces() }

    /// Makes a blocking call on a thread for such work.
    static func onInterfaces<Value: Sendable>(
        _ body: @escaping @Sendable (any HostInterfaces) throws(SystemError) -> Value
    ) async throws(SystemError) -> Value {
        let host = interfaces
        return try await BlockingWork.run { _ throws(SystemError) in try body(host) }
    }
}

extension FailoverPlan {
    /// Why this host cannot take the address of a tag, as a sentence.
    package var missingInterface: String? {
        tags.compactMap(\.address).first { (try? $0.interfaceIndex) == nil }.map(\.missingInterface)
    }
}

extension TagAddress {
    var missingInterface: String { "this host has no interface \(interface) for the address \(self)" }

    var interfaceIndex: UInt32 {
        get throws(SystemError) {
            let index = if_nametoindex(interface)
            guard index != 0 else { throw .last }
            return index
        }
    }
}

extension IPAddress {
    var networkBytes: [UInt8] {
        let all = [high, low].flatMap { [UInt8](littleEndian: $0.byteSwapped) }
        return isIPv6 ? all : Array(all.suffix(4))
    }
}
