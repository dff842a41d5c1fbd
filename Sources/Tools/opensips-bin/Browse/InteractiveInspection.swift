import BINCapture
import BINFormats
import BINWire

/// Shows packets in the terminal until the user quits.
enum InteractiveInspection {
    /// Passes packets on to the view.
    struct Sink: PacketSink {
        var browser: PacketBrowser

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            browser.append(bytes, header.framing, from: origin)
        }

        mutating func refuse(
            _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
        ) {
            browser.append(bytes, framing, error, from: origin)
        }
    }

    /// - Parameter readFrame: reads one frame without waiting for it. Returns false if there is none.
    /// - Returns: the error that ended the reading, if any. The packets before it were shown.
    static func run(
        _ browser: PacketBrowser, _ colours: Terminal, readFrame: (inout Sink) throws(CaptureError) -> Bool
    ) throws -> CaptureError? {
        let terminal = try TerminalSession(colours)
        defer { terminal.close() }
        var sink = Sink(browser: browser)
        var failure: CaptureError?
        while true {
            var isIdle = false
            // Works only for a moment, so that keys take effect at once.
            let end = ContinuousClock.now + .milliseconds(30)
            while !isIdle, ContinuousClock.now < end {
                isIdle = true
                do throws(CaptureError) {
                    for _ in 0..<256 where failure == nil {
                        guard try readFrame(&sink) else { break }
                        isIdle = false
                    }
                } catch {
                    failure = error
                    sink.browser.failure = "\(error)"
                }
                if sink.browser.examine(256) { isIdle = false }
            }
            if failure != nil, isIdle, sink.browser.store.numbers.isEmpty { return failure }
            let size = Terminal.size ?? (24, 80)
            sink.browser.resize(rows: size.rows, columns: size.columns)
            terminal.show(sink.browser.screen())
            guard let keys = terminal.keys(waiting: isIdle ? 100 : 0) else { return failure }
            for key in keys {
                if key == .redraw { terminal.forget() }
                if !sink.browser.press(key) { return failure }
            }
        }
    }
}
