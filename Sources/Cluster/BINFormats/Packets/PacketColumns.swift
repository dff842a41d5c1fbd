package import BINCapture
package import BINMessages
import BINWire

/// Lays out packets in aligned columns that fit the width of a terminal.
package struct PacketColumns {
    /// A part of a line in one style.
    package typealias Part = (text: String, style: Terminal.Style)

    /// The columns of the terminal. Without it, lines are as long as they need to be.
    package var width: Int? {
        didSet { known = [:] }
    }
    private let showsSize: Bool
    /// The nodes whose ids are shown instead of their addresses.
    package private(set) var nodes = NodeAddresses()

    /// The cells that all lines with one heading share.
    private struct Cells {
        var beforeSize: [Part]
        var afterSize: [Part]
        var forwarder: String?
    }

    /// The cells of recent headings, with the present widths and nodes. Making them costs as much as the rest of a line.
    private var known: [PacketLine.Heading: Cells] = [:]
    private static let knownLimit = 1024

    // Columns grow with their contents, and never shrink.
    private var widths = (sender: 1, receiver: 1, connection: 1, capability: 1, message: 1)
    private var widthOfSize = 5

    package init(width: Int? = nil, showsSize: Bool = false) {
        self.width = width
        self.showsSize = showsSize
    }

    private var room: Int { width ?? .max }
    private var showsDate: Bool { room >= 100 }
    private var showsCapability: Bool { room >= 140 }
    private var showsConnection: Bool { room >= 180 }

    /// Learns the ids of nodes from a packet.
    package mutating func learn(_ description: PacketDescription, from origin: PacketOrigin) {
        if nodes.learn(description, from: origin) { known = [:] }
    }

    /// Widens the columns, so that a line fits. Call it for all known lines before ``parts(_:)``.
    package mutating func fit(_ line: PacketLine) {
        func widest(_ width: Int, _ text: String, _ limit: Int) -> Int { max(width, min(text.width, limit)) }
        if showsSize { widthOfSize = widest(widthOfSize, "\(line.size) B", 12) }
        let heading = line.heading
        guard known.index(forKey: heading) == nil else { return }
        let (ends, former) = (nodes.ends(of: line), widths)
        widths.sender = widest(widths.sender, ends.sender, room / 5)
        widths.receiver = widest(widths.receiver, ends.receiver, room / 5)
        widths.message = widest(widths.message, title(of: line), room / 3)
        if showsCapability { widths.capability = widest(widths.capability, line.capability, room / 5) }
        if showsConnection { widths.connection = widest(widths.connection, connection(of: line), room / 3) }
        if widths != former { known = [:] }
        if known.count < Self.knownLimit { known[heading] = cells(of: line) }
    }

    /// Returns a time as it begins a line, with the spaces after it.
    package func text(of time: CaptureTime) -> String {
        WallClock.local.text(time, decimals: width == nil ? 6 : 3, hasDate: showsDate) + "  "
    }

    /// Returns the texts of a line, from left to right.
    package func parts(_ line: PacketLine) -> [Part] {
        let cells = known[line.heading] ?? cells(of: line)
        var parts: [Part] = []
        parts.reserveCapacity(9)
        parts.append((text(of: line.time), .dim))
        parts += cells.beforeSize
        if showsSize { parts.append((cell("\(line.size) B", widthOfSize, onTheLeft: true) + "  ", .plain)) }
        parts += cells.afterSize
        let used = width == nil ? 0 : parts.reduce(0) { $0 + $1.text.width }
        var left = room - used
        if let failure = line.failure {
            parts.append(("✗ \(failure)".shortened(to: left), .error))
            left -= failure.width + 4
            if left > 0, !line.summary.isEmpty { parts.append(("  ", .plain)) }
        }
        let summary = cells.forwarder.map { ["via \($0)"] + line.summary } ?? line.summary
        parts.append((PacketColumns.joined(summary, within: left), .plain))
        return PacketColumns.trimmed(parts)
    }

    private func cells(of line: PacketLine) -> Cells {
        let ends = nodes.ends(of: line)
        let nodes = cell(ends.sender, widths.sender, onTheLeft: true) + " → " + cell(ends.receiver, widths.receiver)
        var cells = Cells(beforeSize: [(nodes + "  ", .plain)], afterSize: [], forwarder: ends.forwarder)
        if showsConnection { cells.beforeSize.append((cell(connection(of: line), widths.connection) + "  ", .dim)) }
        if showsCapability { cells.afterSize.append((cell(line.capability, widths.capability) + "  ", .capability)) }
        cells.afterSize.append((cell(title(of: line), widths.message) + "  ", .message))
        return cells
    }

    private func cell(_ text: String, _ width: Int, onTheLeft: Bool = false) -> String {
        text.shortened(to: width).padded(to: width, onTheLeft: onTheLeft)
    }

    private func connection(of line: PacketLine) -> String {
        line.source.description + " → " + line.destination.description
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
        var used = 0
        for (index, phrase) in phrases.enumerated() {
            let gap = text.isEmpty ? "" : "  "
            let left = limit - used - gap.utf8.count
            // After every phrase but the last one, `…` must fit.
            let width = phrase.width
            if width <= left - (index == phrases.count - 1 ? 0 : 2) {
                text += gap
                text += phrase
                used += gap.utf8.count + width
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
