package import BINCapture
package import BINMessages
import BINWire

/// Reads packets from a file of JSON lines, as `inspect --json` prints them. Objects may also be indented.
package final class PacketLines {
    package struct Problem: Error, CustomStringConvertible {
        package let description: String
    }

    /// The maximum length of a line in MB. The JSON of the largest packet is far shorter.
    package static let megabytes = 16

    /// The maximum number of commas in a line. A value in memory takes a hundred times the space of its text.
    private static let commaLimit = 8 * Framing.maximumLength

    private let composer: PacketComposer
    private var lines: JSONLines
    /// The further packets of the last line.
    private var waiting: ArraySlice<PacketComposer.Composed> = []

    /// - Parameter path: a file; `-` is standard input.
    package init(path: String, catalogue: Catalogue = .declared) throws(CaptureError) {
        composer = PacketComposer(catalogue)
        lines = JSONLines(try ByteInput(path: path), limit: Self.megabytes << 20)
    }

    /// Returns the next packet, or nil at the end.
    /// - Throws: ``Problem`` for an invalid line, after which reading can continue, or `CaptureError`.
    package func next() throws -> PacketComposer.Composed? {
        while waiting.isEmpty {
            guard let packets = try nextLine() else { return nil }
            waiting = packets[...]
        }
        return waiting.popFirst()
    }

    /// Whether ``next()`` may have to wait for the input.
    package var isDrained: Bool { waiting.isEmpty && !lines.hasLine }

    private func nextLine() throws -> [PacketComposer.Composed]? {
        var item = try lines.nextBeginning()
        if case .text(let text)? = item {
            // Most values have one line, so parsing it saves the search for the value's end.
            if text.count <= Self.commaLimit, let value = try? JSONParser.parse(text) { return try compose { value } }
            item = try lines.completed(text)
        }
        switch item {
        case nil: return nil
        case .tooLong?: throw problem("the JSON value is longer than \(Self.megabytes) MB, which no packet needs")
        case .notText?: throw problem("the input is binary or UTF-16, but JSON lines in UTF-8 are expected")
        case .text(let text)?
        where text.count > Self.commaLimit && text.count(where: { $0 == UInt8(ascii: ",") }) > Self.commaLimit:
            throw problem("the JSON value has more elements than a packet can hold")
        case .text(let text)?: return try compose { try JSONParser.parse(text) }
        }
    }

    private func compose(_ value: () throws -> JSONValue) throws(Problem) -> [PacketComposer.Composed] {
        do { return try composer.composeAll(try value()) } catch { throw problem("\(error)") }
    }

    /// Creates an error for the line that was read last.
    package func problem(_ reason: String) -> Problem { Problem(description: "line \(lines.line): \(reason)") }
}
