package import BINCapture
import BINTransport
package import BINWire
import LibC
package import ManagementProtocol
import NIOCore
package import Scheduling

/// The parts of a machine through which a program sees a server. Tests replace them with a simulated host.
package protocol LocalMachine: Sendable {
    /// Creates the function that gets the frames of one capture. Only the thread of that capture uses it.
    typealias FrameReceiver = @Sendable () -> (RawSpan, CapturedFrame) -> Void

    /// The addresses of all network interfaces. Reading them blocks.
    var addresses: [IPAddress: AddressState] { get }

    /// The versions of IP, 4 or 6, in which a program is known to bind only to addresses that the machine has. Reading them blocks.
    var localBindsOnly: Set<Int32> { get }

    /// Returns the TCP sockets; nil if the system does not tell. This blocks.
    func sockets(withIPv6: Bool) -> SocketTable?

    /// Returns the time since a connection has sent or received bytes; nil if it has ended, waits for its peer after a timeout,
    /// or the system does not tell.
    func idleTime(of socket: SocketTable.Socket) -> Duration?

    /// Returns the number of unread bytes in the UDP socket at `endpoint`; nil if that socket or its queue is unknown.
    func waitingBytes(at endpoint: IPEndpoint) -> Int64?

    /// Passes on the frames that match a filter, until the task is cancelled or frames are lost.
    /// - Parameter receiver: nil to find out only whether capturing is possible.
    func capture(_ filter: CaptureFilter, to receiver: FrameReceiver?) async throws(CaptureError)

    /// Sends a request to a management interface, and passes the answer to the exchange.
    func perform(_ exchange: Exchange) async throws(ManagementError)
}

/// Selects the TCP segments of some ports.
package struct CaptureFilter: Sendable {
    package let ports: [UInt16]
    /// A host whose segments are left out.
    package let excluded: IPAddress?
    /// Whether the segments that this host sends are kept all the same.
    package let hearsExcluded: Bool

    /// The filter in the syntax of tcpdump.
    fileprivate var expression: String {
        let all = ports.map { "tcp port \($0)" }.joined(separator: " or ")
        return excluded.map { "(\(all)) and not \(hearsExcluded ? "dst " : "")host \($0)" } ?? all
    }
}

extension Current {
    package static var machine: any LocalMachine { runtime as? any LocalMachine ?? ThisMachine() }
}

private struct ThisMachine: LocalMachine {
    /// The longest time for which a capture waits for a frame before it notices a cancellation.
    private static let captureTimeoutMilliseconds = 250

    var addresses: [IPAddress: AddressState] {
        let found = ((try? System.enumerateDevices()) ?? []).compactMap { device -> (IPAddress, AddressState)? in
            // Loopback and dummy interfaces have no multicast.
            device.address.map { (IPAddress($0), device.multicastSupported ? .announced : .hidden) }
        }
        let table = try? WholeFile("/proc/net/if_inet6").contents(upTo: 1 << 20)
        let tentative = AddressState.tentativeAddresses(in: table ?? [])
        return Dictionary(found.filter { !tentative.contains($0.0) }) { $0 == .announced ? $0 : $1 }
    }

    var localBindsOnly: Set<Int32> {
        Set([4, 6]).filter {
            (try? WholeFile("/proc/sys/net/ipv\($0)/ip_nonlocal_bind").contents(upTo: 16))?.first == UInt8(ascii: "0")
        }
    }

    func sockets(withIPv6: Bool) -> SocketTable? { SocketTable.read(withIPv6: withIPv6) }

    func idleTime(of socket: SocketTable.Socket) -> Duration? { SocketDiagnosis.idleTime(of: socket) }

    func waitingBytes(at endpoint: IPEndpoint) -> Int64? { SocketDiagnosis.waitingBytes(at: endpoint) }

    func capture(_ filter: CaptureFilter, to receiver: FrameReceiver?) async throws(CaptureError) {
        try await BlockingWork.run { (work) throws(CaptureError) in
            var capture = try LiveCapture(interface: "any", filter: filter.expression)
            guard let receive = receiver?() else { return }
            var checkedAt = TimePoint.system
            while !work.isCancelled {
                if .system - checkedAt > .seconds(1) {
                    if capture.droppedFrames ?? 0 > 0 { return }
                    checkedAt = .system
                }
                if let frame = try capture.next(timeoutMilliseconds: Self.captureTimeoutMilliseconds) {
                    receive(capture.bytes(of: frame), frame)
                }
            }
        }
    }

    func perform(_ exchange: Exchange) async throws(ManagementError) { try await exchange.transmit() }
}
