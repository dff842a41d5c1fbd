package import BINCapture
import BINWire

/// Lays out packets in aligned columns that fit the width of a terminal.
package struct PacketColumns {
    /// A part of a line in one style.
    package typealias Part = (text: String, style: Terminal.Style)

    /// The columns of the terminal. Without it, lines are as long as they need to be.
    package var width: Int?
    package var showsSize: Bool
    /// The nodes whose ids are shown instead of their addresses.
    package var nodes = NodeAddresses()

    // Columns grow with their contents, and never shrink.
    private var widths = (sender: 1, receiver: 1, connection: 1, capability: 1, message: 1, size: 5)

    package init(width: Int? = nil, showsSize: Bool = false) {
        self.width = width
        self.showsSize = showsSize
    }

    private var room: Int { width ?? .max }
    private var showsDate: Bool { room >= 100 }
    private var showsCapability: Bool { room >= 140 }
    private var showsConnection: Bool { room >= 180 }

    /// Widens the columns, so that a line fits. Call it for all known lines before ``parts(_:)``.
    package mutating func fit(_ line: PacketLine) {
        let ends = nodes.ends(of: line)
        func widest(_ width: Int, _ text: String, _ limit: Int) -> Int { max(width, min(text.width, limit)) }
        widths.sender = widest(widths.sender, ends.sender, room / 5)
        widths.receiver = widest(widths.receiver, ends.receiver, room / 5)
        widths.message = widest(widths.message, title(of: line), room / 3)
        widths.size = widest(widths.size, "\(line.size) B", 12)
        if showsCapability { widths.capability = widest(widths.capability, line.capability, room / 5) }
        if showsConnection { widths.connection = max(widths.connection, min(columns(ofConnection: line), room / 3)) }
    }

    /// Returns a time as it begins a line, with the spaces after it.
    package func text(of time: CaptureTime) -> String {
        WallClock.local.text(time, decimals: width == nil ? 6 : 3, hasDate: showsDate) + "  "
    }

    /// Returns the texts of a line, from left to right.
    package func parts(_ line: PacketLine) -> [Part] {
        let ends = nodes.ends(of: line)
        let sender = cell(ends.sender, widths.sender, onTheLeft: true)
        var parts: [Part] = []
        parts.reserveCapacity(9)
        parts.append((text(of: line.time), .dim))
        parts.append((sender + " → " + cell(ends.receiver, widths.receiver) + "  ", .plain))
        if showsConnection { parts.append((connectionCell(line), .dim)) }
        if showsSize { parts.append((cell("\(line.size) B", widths.size, onTheLeft: true) + "  ", .plain)) }
        if showsCapability { parts.append((cell(line.capability, widths.capability) + "  ", .capability)) }
        parts.append((cell(title(of: line), widths.message) + "  ", .message))
        let used = width == nil ? 0 : parts.reduce(0) { $0 + $1.text.width }
        var left = room - used
        if let failure = line.failure {
            parts.append(("✗ \(failure)".shortened(to: left), .error))
            left -= failure.width + 4
            if left > 0, !line.summary.isEmpty { parts.append(("  ", .plain)) }
        }
        let summary = ends.forwarder.map { ["via \($0)"] + line.summary } ?? line.summary
        parts.append((PacketColumns.joined(summary, within: left), .plain))
        return PacketColumns.trimmed(parts)
    }

    private func cell(_ text: String, _ width: Int, onTheLeft: Bool = false) -> String {
        text.shortened(to: width).padded(to: width, onTheLeft: onTheLeft)
    }

    private func connection(of line: PacketLine) -> String {
        line.source.description + " → " + line.destination.description
    }

    private func columns(ofConnection line: PacketLine) -> Int {
        line.source.description.utf8.count + 3 + line.destination.description.utf8.count
    }

    /// Connections always fit, unless the terminal limits their column.
    private func connectionCell(_ line: PacketLine) -> String {
        let text = connection(of: line)
        // The arrow has three bytes, and takes one column.
        let missing = widths.connection - (text.utf8.count - 2)
        return missing < 0 ? cell(text, widths.connection) + "  " : text + String(repeating: " ", count: missing + 2)
    }

    /// The name of the message. One word, such as `created`, needs the module before it if the capability is not shown.
    private func title(of line: PacketLine) -> String {
        if showsCapability || line.message.isEmpty { return line.message }
        let isClear = line.message.contains { $0 == "-" || $0 == " " || $0.isUppercase }
        if isClear { return line.message }
        return "\(line.capability.prefix { $0 != "-" }) \(line.message)"
    }

    /// Joins phrases. Only lists are cut; other phrases that do not fit are left out.
    private static func joined(_ phrases: [String], within limit: Int) -> String {
        var text = ""
        text.reserveCapacity(160)
        for (index, phrase) in phrases.enumerated() {
            let gap = text.isEmpty ? "" : "  "
            let left = limit - text.width - gap.count
            // After every phrase but the last one, `…` must fit.
            if phrase.width <= left - (index == phrases.count - 1 ? 0 : 2) {
                text += gap
                text += phrase
            } else {
                let part = phrase.shortened(to: left)
                let isUseful = phrase.contains(", ") && left > 20 && !part.hasSuffix(": …")
                return text.isEmpty || isUseful ? text + gap + part : text + " …"
            }
        }
        return text
    }

    /// Removes the spaces at the end of a line.
    private static func trimmed(_ parts: consuming [Part]) -> [Part] {
        while var last = parts.popLast() {
            while last.text.unicodeScalars.last == " " { last.text.unicodeScalars.removeLast() }
            if last.text.isEmpty { continue }
            parts.append(last)
            break
        }
        return parts
    }
}
