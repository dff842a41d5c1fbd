import LibC
import NIOCore

// This file reads and sets options of SwiftNIO's sockets. Call its functions only on the event loop of the channel.

/// The kernel's view of a TCP socket.
struct TCPState {
    /// Whether the peer's host has acknowledged all bytes that were written, and has not reset the connection.
    let isSettled: Bool
    let acknowledgedBytes: UInt64
    /// Whether the peer's host has left two retransmissions or window probes in a row without an answer.
    let isUnanswered: Bool
    /// For a listener, the number of connections that wait to be accepted.
    let waitingConnections: Int

    /// Returns nil if the channel has no open socket, or if the system is not Linux.
    init?(_ channel: any Channel) {
        // These are the offsets in the kernel's `tcp_info`. The declaration of the C library ends before the last two.
        guard let info = channel.socketOption(TCP_INFO, at: CInt(IPPROTO_TCP), size: 148) else { return nil }
        let (state, retransmits, probes) = (info[0], info[2], info[3])
        let (segmentsInFlight, unsentBytes): (UInt32, UInt32) = (info.integer(at: 24), info.integer(at: 144))
        isSettled = (state == TCP_ESTABLISHED || state == TCP_CLOSE_WAIT) && segmentsInFlight == 0 && unsentBytes == 0
        acknowledgedBytes = info.integer(at: 120)
        isUnanswered = retransmits >= 2 || probes >= 2
        waitingConnections = Int(segmentsInFlight)
    }
}

extension Channel {
    /// The number of datagrams that the kernel has dropped for this socket. It wraps around.
    var droppedDatagrams: UInt32? {
        // SO_MEMINFO, whose ninth number is SK_MEMINFO_DROPS.
        socketOption(55, at: SOL_SOCKET, size: 36)?.integer(at: 32)
    }

    /// Sets whether closing the socket resets the connection, also if the process is killed. A reset drops the bytes that
    /// the system still holds, and tells the peer that the connection has not ended in order.
    func setResetsAtClose(_ resets: Bool) {
        var option = linger(l_onoff: resets ? 1 : 0, l_linger: 0)
        // Safe: the call only reads `option`, whose size it gets.
        _ = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            setsockopt($0, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
        }
    }

    /// Sets whether an IPv6 socket refuses IPv4. Call this before binding. Nil keeps the setting of the system.
    func setIPv6Only(_ isOnly: Bool?) throws {
        guard let isOnly else { return }
        try syncOptions?.setOption(
            ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only), value: isOnly ? 1 : 0)
    }

    fileprivate func socketOption(_ name: CInt, at level: CInt, size: Int) -> [UInt8]? {
        #if os(Linux)
            var (bytes, length) = ([UInt8](repeating: 0, count: size), socklen_t(size))
            // Safe: the call writes at most `length` bytes.
            let result = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
                getsockopt($0, level, name, &bytes, &length)
            }
            return result == 0 && length == size ? bytes : nil
        #else
            nil
        #endif
    }
}

extension [UInt8] {
    fileprivate func integer<Value: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Value {
        // Safe: the load checks its bounds, and every bit pattern is an integer.
        span.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: Value.self)
    }
}
