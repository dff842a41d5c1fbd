import Foundation
import TestSupport
import Testing

/// Types into `inspect --interactive` in a pseudo-terminal, and reads its screen.
@Suite struct InteractiveInspectTests {
    private static let capture = Repository.path("Tests/Corpus/captures/4.0.1/usrloc.pcap")

    @Test func `keys search, open the ladder and leave, and the terminal is as before`() async throws {
        let terminal = try PseudoTerminal(rows: 24, columns: 80, ["inspect", "-i", "--utc", Self.capture])
        await terminal.shows { $0[0]?.hasSuffix("packet 1 of 126") == true && $0[1]?.contains("PING") == true }
        terminal.type("/carol")
        await terminal.shows { $0[23]?.hasPrefix("/carol") == true && $0[1]?.contains("carol") == true }
        terminal.type("\r\r")
        await terminal.shows {
            $0[1]?.contains("node 1") == true && $0.values.contains { $0.contains("aor: \"carol\"") }
        }
        terminal.resize(rows: 30, columns: 120)
        await terminal.shows { $0[29]?.hasPrefix("/carol") == true }
        terminal.type("\u{1B}")
        await terminal.shows { $0[1]?.hasPrefix("2026-11-22") == true }
        terminal.type("\u{3}")
        #expect(await terminal.ends() == 0)
        #expect(terminal.isRestored)
    }

    @Test(arguments: [SIGTERM, SIGINT, SIGTRAP])
    func `a signal restores the terminal`(signal: Int32) async throws {
        let terminal = try PseudoTerminal(rows: 24, columns: 80, ["inspect", "-i", Self.capture])
        await terminal.shows { $0[0]?.hasSuffix("packet 1 of 126") == true }
        #expect(!terminal.isRestored)
        terminal.send(signal)
        #expect(await terminal.ends() == signal)
        #expect(terminal.isRestored)
    }
}

/// A terminal for one process. It understands the escape sequences that the tool uses.
private final class PseudoTerminal {
    private let descriptor: Int32
    private let process = Process()
    private let settings: termios
    private var bytes: [UInt8] = []
    /// The text of each row.
    private var rows: [Int: String] = [:]
    private var isFullScreen = false

    init(rows: UInt16, columns: UInt16, _ arguments: [String]) throws {
        var (own, other): (Int32, Int32) = (-1, -1)
        var settings = termios()
        try #require(openpty(&own, &other, nil, nil, nil) == 0 && tcgetattr(other, &settings) == 0)
        descriptor = own
        self.settings = settings
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        resize(rows: rows, columns: columns)
        process.executableURL = URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
            .appendingPathComponent("opensips-bin")
        process.arguments = arguments
        process.environment = ["TERM": "xterm"]
        let file = FileHandle(fileDescriptor: other, closeOnDealloc: false)
        process.standardInput = file
        process.standardOutput = file
        process.standardError = file
        try process.run()
    }

    deinit {
        if process.isRunning { process.terminate() }
        close(descriptor)
    }

    func type(_ text: String) { _ = write(descriptor, text, text.utf8.count) }

    func send(_ signal: Int32) { kill(process.processIdentifier, signal) }

    func resize(rows: UInt16, columns: UInt16) {
        var size = winsize(ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0)
        _ = ioctl(descriptor, UInt(TIOCSWINSZ), &size)
    }

    /// Whether the terminal shows what it did before the process, and passes lines instead of keys again.
    var isRestored: Bool {
        read()
        var now = termios()
        return tcgetattr(descriptor, &now) == 0 && now.c_lflag == settings.c_lflag && !isFullScreen
    }

    /// Waits until the rows of the screen fulfil a condition.
    func shows(_ condition: ([Int: String]) -> Bool, sourceLocation: SourceLocation = #_sourceLocation) async {
        let end = ContinuousClock.now + .seconds(60)
        repeat {
            read()
            if condition(rows) { return }
            try? await Task.sleep(for: .milliseconds(20))
        } while ContinuousClock.now < end
        Issue.record("the screen is \(rows.sorted { $0.key < $1.key }.map(\.value))", sourceLocation: sourceLocation)
    }

    /// Waits until the process ends. Returns its status or signal.
    func ends() async -> Int32? {
        let end = ContinuousClock.now + .seconds(60)
        while process.isRunning, ContinuousClock.now < end {
            read()
            try? await Task.sleep(for: .milliseconds(20))
        }
        return process.isRunning ? nil : process.terminationStatus
    }

    private func read() {
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while case let count = Foundation.read(descriptor, &buffer, buffer.count), count > 0 {
            bytes += buffer[..<count]
        }
        // Each row begins with a position, so that the text up to the next one belongs to it.
        let parts = String(decoding: bytes, as: UTF8.self).components(separatedBy: "\u{1B}[")
        var row = 0
        rows = [:]
        for part in parts.dropFirst() {
            guard let end = part.firstIndex(where: \.isLetter) else { continue }
            let numbers = part[..<end].split(separator: ";")
            switch part[end] {
            case "H": row = (numbers.first.flatMap { Int($0) } ?? 1) - 1
            case "K": rows[row] = ""
            case "J": rows = [:]
            case "h" where numbers.first == "?1049": isFullScreen = true
            case "l" where numbers.first == "?1049": isFullScreen = false
            default: break
            }
            rows[row, default: ""] += part[part.index(after: end)...]
        }
    }
}
