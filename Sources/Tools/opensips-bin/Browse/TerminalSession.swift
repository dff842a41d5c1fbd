import BINFormats
import LibC

/// A terminal that shows a full screen and passes each key at once. It gets its former state back at the end, also if a
/// signal or a crash ends the process.
final class TerminalSession {
    /// The state to restore, for signal handlers. It is only written before they are installed.
    private nonisolated(unsafe) static var saved: (input: CInt, settings: termios)?

    /// Signals that end the process, including those of a crash.
    private static let signals = [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV]
    /// Leaves the second screen of the terminal, and shows the cursor.
    private static let farewell: StaticString = "\u{1B}[0m\u{1B}[?25h\u{1B}[?1049l"

    private var shown: Screen?
    private let colours: Terminal

    init(_ colours: Terminal) throws {
        var settings = termios()
        guard isatty(1) == 1, tcgetattr(0, &settings) == 0 else {
            throw CommandFailure("--interactive needs a terminal for input and output")
        }
        self.colours = colours
        TerminalSession.saved = (0, settings)
        // The parent process may have blocked them.
        var unblocked = sigset_t()
        sigemptyset(&unblocked)
        for signal in TerminalSession.signals {
            sigaddset(&unblocked, signal)
            LibC.signal(signal) { number in
                TerminalSession.restore()
                LibC.signal(number, SIG_DFL)
                raise(number)
            }
        }
        pthread_sigmask(SIG_UNBLOCK, &unblocked, nil)
        cfmakeraw(&settings)
        tcsetattr(0, TCSAFLUSH, &settings)
        Terminal.write("\u{1B}[?1049h\u{1B}[?25l")
    }

    func close() { TerminalSession.restore() }

    /// Calls only functions that are allowed in signal handlers.
    private static func restore() {
        guard let (input, settings) = saved else { return }
        _ = write(1, farewell.utf8Start, farewell.utf8CodeUnitCount)
        withUnsafePointer(to: settings) { _ = tcsetattr(input, TCSANOW, $0) }
    }

    func show(_ screen: Screen) {
        let changes = screen.changes(from: shown, colours)
        if !changes.isEmpty { Terminal.write(changes) }
        shown = screen
    }

    /// Draws everything again with the next screen.
    func forget() { shown = nil }

    /// Returns the keys that were pressed. Waits for one up to a number of milliseconds. Returns nil if the terminal is gone.
    func keys(waiting milliseconds: CInt) -> [Key]? {
        var bytes: [UInt8] = []
        var timeout = milliseconds
        var descriptor = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
        while poll(&descriptor, 1, timeout) > 0 {
            var buffer = [UInt8](repeating: 0, count: 1024)
            let count = read(0, &buffer, buffer.count)
            if count <= 0 { return nil }
            bytes += buffer[..<count]
            // The rest of an escape sequence can come a little later.
            timeout = bytes.last == 0x1B ? 25 : 0
        }
        return KeyParser.keys(in: bytes)
    }
}
