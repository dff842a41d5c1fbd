import BINWire

extension OutputBuffer {
    package func append(line value: JSONValue) {
        value.writeCompact(to: JSONWriter(output: self))
        append(UInt8(ascii: "\n"))
    }

    /// Appends a text and a newline. Control characters are escaped, so that the text cannot control the terminal.
    package func append(line text: String) {
        append(text.printable)
        append(UInt8(ascii: "\n"))
    }
}
