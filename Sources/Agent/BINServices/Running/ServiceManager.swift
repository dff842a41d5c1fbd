import LibC
import Scheduling
import ServiceLifecycle

/// Tells systemd that this process works (`Type=notify`, `WatchdogSec=`). Without systemd, it does nothing.
///
/// If the process hangs, systemd ends it and runs the stop command of the unit, which makes the server give up its tags.
struct ServiceManager: Service {
    private let path: String?
    private let interval: Duration
    /// The timeout in microseconds that replaces a longer one of the unit.
    private let shortened: Int64?
    private let isAlive: @Sendable () async -> Void

    /// Whether systemd has started this process, and so runs the stop command after its end.
    static let isPresent = environmentVariable("NOTIFY_SOCKET") != nil

    /// - Parameters:
    ///   - variable: returns an environment variable.
    ///   - watchdog: the longest timeout that the process can accept.
    ///   - isAlive: returns if the process works, and hangs if it hangs.
    init(
        _ variable: (String) -> String? = environmentVariable, watchdog: Duration? = nil,
        isAlive: @escaping @Sendable () async -> Void
    ) {
        path = variable("NOTIFY_SOCKET").flatMap { $0.hasPrefix("/") ? $0 : nil }
        let given = variable("WATCHDOG_USEC").flatMap { Int64($0) }
        shortened = watchdog.map { Int64($0 / .microseconds(1)) }.flatMap { $0 < given ?? 0 ? $0 : nil }
        interval = .microseconds(max(10_000, (shortened ?? given ?? 10_000_000) / 4))
        self.isAlive = isAlive
    }

    func run() async {
        guard let path else {
            try? await gracefulShutdown()
            return
        }
        tell("READY=1", at: path)
        if let shortened { tell("WATCHDOG_USEC=\(shortened)", at: path) }
        await cancelWhenGracefulShutdown {
            while !Task.isCancelled {
                await isAlive()
                tell("WATCHDOG=1", at: path)
                try? await Task.wait(for: interval)
            }
        }
        tell("STOPPING=1", at: path)
    }

    /// Sends a datagram to a socket in the file system. Errors are ignored, because systemd notices the silence.
    private func tell(_ state: String, at path: String) {
        let socket = socket(AF_UNIX, CInt(SOCK_DGRAM.rawValue) | O_NONBLOCK, 0)
        guard socket >= 0 else { return }
        defer { close(socket) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let isShort = withUnsafeMutableBytes(of: &address.sun_path) { field in
            // One byte remains for the zero at the end.
            guard path.utf8.count < field.count else { return false }
            field.copyBytes(from: path.utf8)
            return true
        }
        guard isShort else { return }
        withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                _ = sendto(socket, state, state.utf8.count, 0, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
    }
}
