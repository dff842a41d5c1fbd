import BINWire

extension OutputBuffer {
    package func append(line value: JSONValue) {
        value.writeCompact(to: JSONWriter(output: self))
        append(UInt8(ascii: "\n"))
    }

    /// Appends a number after a label. An interpolated string would take several times as long.
    func append(_ label: StaticString, _ number: some BinaryInteger) {
        append(label)
        append(Int64(number))
    }

    /// Appends a text and a newline. Control characters are escaped, so that the text cannot control the terminal.
    package func append(line text: String) {
        append(text.printable)
        append(UInt8(ascii: "\n"))
    }
}
