import BINFormats
import BINWire
import LibC

extension Terminal {
    /// Uses colours only if `descriptor` is a terminal and the environment variable `NO_COLOR` is not set.
    init(descriptor: CInt = 1) {
        self.init(hasColour: isatty(descriptor) == 1 && getenv("NO_COLOR") == nil)
    }

    /// The number of columns: that in the environment variable `COLUMNS`, or that of the terminal on standard output. It is
    /// nil if the output goes elsewhere.
    static var width: Int? {
        if let columns = environmentVariable("COLUMNS").flatMap({ Int($0) }), columns > 0 { return columns }
        return size?.columns
    }

    /// The size of the terminal on standard output; nil if the output goes elsewhere.
    static var size: (rows: Int, columns: Int)? {
        var size = winsize()
        guard ioctl(1, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return (Int(size.ws_row), Int(size.ws_col))
    }

    static var standardErrorIsTerminal: Bool { isatty(2) == 1 }
    static var standardOutputIsTerminal: Bool { isatty(1) == 1 }

    /// Prints a line to standard error, after the name of the tool. Control characters are escaped.
    static func complain(_ line: String, as priority: JournalPriority? = nil) {
        write("\((priority ?? JournalPriority(of: line))?.prefix(on: 2) ?? "")opensips-bin: \(line.printable)\n", to: 2)
    }

    /// Prints a value that a peer sent, and a line break. Programs get its bytes, and terminals its escaped form.
    static func write(value bytes: [UInt8]) {
        let output = OutputBuffer()
        if standardOutputIsTerminal {
            output.append(String(wire: bytes).printableLines)
        } else {
            output.append(bytes.span.bytes)
        }
        output.append(UInt8(ascii: "\n"))
        output.flush()
    }

    static func write(_ text: String, to descriptor: CInt = 1) {
        let output = OutputBuffer(descriptor: descriptor, flushThreshold: 256)
        output.append(text)
        output.flush()
    }
}
