import LibC
import NIOCore

/// A receive buffer in which the kernel holds a whole sync, however slowly this process reads (TR-12).
package enum ReceiveBuffer {
    /// The size to ask for. Linux grants twice as much, and uses only the memory of unread bytes.
    package static let requested: CInt = 600_000_000
    /// The size up to which Linux may let a buffer grow by itself. Setting a size ends that.
    private static let automatic = 32 << 20

    #if os(Linux)
        /// The first option needs CAP_NET_ADMIN. The second one is limited by `net.core.rmem_max`.
        private static let options = [SO_RCVBUFFORCE, SO_RCVBUF]
        /// SO_BUF_LOCK, since Linux 5.15.
        private static let lock: CInt = 72

        /// The number of bytes that this process can get at present; 0 unless that is more than it has anyway.
        package static var available: Int {
            // The type 1 is SOCK_STREAM, which C libraries declare in different ways.
            let probe = socket(AF_UNIX, 1 | O_CLOEXEC, 0)
            guard probe >= 0 else { return 0 }
            defer { close(probe) }
            var (size, length) = (requested, socklen_t(MemoryLayout<CInt>.size))
            guard options.contains(where: { setsockopt(probe, SOL_SOCKET, $0, &size, length) == 0 }),
                getsockopt(probe, SOL_SOCKET, SO_RCVBUF, &size, &length) == 0
            else { return 0 }
            return size > automatic ? Int(size) : 0
        }

        /// Enlarges the buffer of a connection if possible, or gives it back to the kernel's own sizing.
        static func set(isLarge: Bool, for channel: any Channel) async {
            func set(_ name: CInt, to value: CInt, at level: CInt = SOL_SOCKET) async -> Bool {
                let option = ChannelOptions.Types.SocketOption(
                    level: NIOBSDSocket.OptionLevel(rawValue: level), name: NIOBSDSocket.Option(rawValue: name))
                return (try? await channel.setOption(option, value: SocketOptionValue(value)).get()) != nil
            }
            guard available > 0 else { return }
            for name in options where await set(name, to: isLarge ? requested : 2 << 20) { break }
            // Older kernels keep the window of the former size, and would delay their acknowledgements.
            _ = await isLarge ? set(TCP_WINDOW_CLAMP, to: 8 << 20, at: CInt(IPPROTO_TCP)) : set(lock, to: 0)
        }
    #else
        package static var available: Int { 0 }

        static func set(isLarge: Bool, for channel: any Channel) async {}
    #endif
}
