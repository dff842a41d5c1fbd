import BINCapture
import BINFormats
import BINMessages
import BINWire

extension PacketBrowser {
    static let keys = [
        ("↑ ↓ PgUp PgDn Home End", "move; End also follows new packets"),
        ("← →", "previous and next packet, in every view"),
        ("Enter", "ladder between the nodes, then details"),
        ("x", "bytes or fields of the selected packet"),
        ("/", "show only packets with a text, such as alice, or that pass a filter, such as aor=alice"),
        ("s", "show only packets about the same phone or call"),
        ("Esc", "back; in the list: show all packets again"),
        ("q", "back; in the list: quit"),
        ("?", "these keys"),
    ]

    /// Draws the visible view.
    mutating func screen() -> Screen {
        var screen = Screen(rows: rows, columns: columns)
        switch views[views.count - 1] {
        case .list: drawList(in: &screen)
        case .ladder:
            let middle = rows / 2
            drawLadder(in: &screen, 1..<middle)
            screen.write(String(repeating: "─", count: columns), .dim, row: middle, column: 0)
            drawDetails(in: &screen, (middle + 1)..<max(middle + 1, rows - 1))
        case .details: drawDetails(in: &screen, 1..<max(1, rows - 1))
        case .help:
            for (index, (key, meaning)) in PacketBrowser.keys.enumerated() {
                screen.write(key, .message, row: index + 2, column: 2)
                screen.write(meaning.shortened(to: columns - 28), row: index + 2, column: 27)
            }
        }
        drawFrame(in: &screen)
        return screen
    }

    /// Draws the title and the last row.
    private func drawFrame(in screen: inout Screen) {
        let position = shown.isEmpty ? "no packets" : "packet \(selected + 1) of \(shown.count)"
        var status = [title, position]
        if shown.count < store.numbers.count { status.append("\(store.numbers.count) in all") }
        if let percentRead { status.append("\(percentRead)% read") }
        if let failure { status.append(failure) }
        screen.write(status.joined(separator: "  "), .capability, row: 0, column: 0)
        let last = rows - 1
        if isTyping || !query.isEmpty {
            screen.write("/\(query)" + (isTyping ? "▏" : ""), .message, row: last, column: 0)
            let start = query.width + 4
            let hint = problem ?? (isTyping ? "Enter keeps, Esc shows all" : "Esc shows all")
            let style = problem == nil ? Terminal.Style.dim : .error
            screen.write(hint.shortened(to: columns - start), style, row: last, column: start)
        } else {
            let hint = "Enter open  / search  s same subject  x bytes  ? keys  q " + (views.count > 1 ? "back" : "quit")
            screen.write(hint, .dim, row: last, column: 0)
        }
    }

    private static func line(
        _ entry: PacketStore.Entry, _ header: PacketHeader?, _ description: PacketDescription, _ bytes: RawSpan
    ) -> PacketLine {
        if let header { return PacketLine(bytes, header, description, from: entry.origin) }
        return PacketLine(refused: bytes, entry.error ?? WireError(.badMagic, at: 0), from: entry.origin)
    }

    /// Returns the packets around the selected one that fit `height` rows.
    private mutating func visibleLines(_ height: Int) -> [(index: Int, line: PacketLine)] {
        listTop = max(min(listTop, selected, shown.count - height), selected - height + 1, 0)
        return (listTop..<max(listTop, min(listTop + height, shown.count))).map { index in
            (index, read(shown[index]) { PacketBrowser.line($3, $0, $1, $2) })
        }
    }

    private mutating func drawList(in screen: inout Screen) {
        let lines = visibleLines(rows - 2)
        layout.width = columns
        for (_, line) in lines { layout.fit(line) }
        for (row, (index, line)) in lines.enumerated() {
            var column = 0
            for part in layout.parts(line) {
                screen.write(part.text, part.style, row: row + 1, column: column)
                column += part.text.width
            }
            if index == selected { screen.highlight(row: row + 1) }
        }
    }

    private mutating func drawDetails(in screen: inout Screen, _ range: Range<Int>) {
        guard shown.indices.contains(selected) else { return }
        let output = OutputBuffer(descriptor: -1)
        var columns = layout
        columns.width = nil
        let text = PacketText(output, Terminal(hasColour: false), showsBytes ? .bytes : .fields, columns)
        read(shown[selected]) { header, description, bytes, entry in
            if let header {
                text.packet(bytes, header, description, from: entry.origin)
            } else {
                text.refused(bytes, entry.framing, entry.error ?? WireError(.badMagic, at: 0), from: entry.origin)
            }
        }
        let lines = output.string.split(separator: "\n").flatMap(wrapped)
        detailsTop = max(0, min(detailsTop, lines.count - range.count))
        for (row, line) in zip(range, lines[detailsTop...]) { screen.write(line, row: row, column: 0) }
    }

    /// Breaks a line that is longer than the screen is wide. The rest is indented.
    private func wrapped(_ line: Substring) -> [String] {
        var lines = [""]
        var width = 0
        for character in line {
            if width + character.width > columns {
                lines.append("        ")
                width = 8
            }
            lines[lines.count - 1].append(character)
            width += character.width
        }
        return lines
    }

    // MARK: Ladder

    private mutating func drawLadder(in screen: inout Screen, _ range: Range<Int>) {
        let arrows = visibleLines(range.count - 1).map { index, line in
            let ends = layout.nodes.ends(of: line)
            // A forwarded packet is shown on the connection where it was captured.
            return (
                index: index, line: line, from: layout.nodes.node(at: line.source) ?? ends.sender,
                to: layout.nodes.node(at: line.destination) ?? ends.receiver
            )
        }
        for arrow in arrows {
            for name in [arrow.from, arrow.to] where !lanes.contains(name) { lanes.append(name) }
        }
        lanes.sort { (Int($0) ?? .max, $0) < (Int($1) ?? .max, $1) }
        let margin = 17
        // Lanes that do not fit are left out, except those of the selected packet.
        let capacity = max(2, (columns - margin) / 16)
        let current = arrows.first { $0.index == selected }
        let wanted = [current?.from, current?.to].compactMap { $0 }.compactMap { lanes.firstIndex(of: $0) }
        let first = max(0, min(wanted.min() ?? 0, max(0, (wanted.max() ?? 0) - capacity + 1)))
        let visible = Array(lanes[first..<min(first + capacity, lanes.count)])
        let spacing = (columns - margin) / max(1, visible.count)
        func column(_ name: String) -> Int? {
            visible.firstIndex(of: name).map { margin + $0 * spacing + spacing / 2 }
        }
        for name in visible {
            let title = (Int(name) == nil ? name : "node \(name)").shortened(to: spacing - 1)
            let start = (column(name) ?? 0) - title.width / 2
            screen.write(title, .message, row: range.lowerBound, column: start)
        }
        for (row, arrow) in zip(range.dropFirst(), arrows) {
            screen.write(WallClock.local.text(arrow.line.time, decimals: 3, hasDate: false), .dim, row: row, column: 0)
            for name in visible { screen.write("│", .dim, row: row, column: column(name) ?? 0) }
            if let from = column(arrow.from), let to = column(arrow.to), from != to {
                draw(arrow.line, from, to, in: &screen, row: row)
            }
            if arrow.index == selected { screen.highlight(row: row) }
        }
    }

    private func draw(_ line: PacketLine, _ from: Int, _ to: Int, in screen: inout Screen, row: Int) {
        let (left, right) = (min(from, to), max(from, to))
        screen.write(String(repeating: "─", count: right - left - 1), row: row, column: left + 1)
        screen.write(from < to ? "▶" : "◀", row: row, column: from < to ? right - 1 : left + 1)
        let room = right - left - 5
        let text = ([line.message] + line.summary.prefix(1)).joined(separator: " ")
        let label = " \(text.width <= room ? text : line.message.shortened(to: room)) "
        let style = line.failure == nil ? Terminal.Style.message : .error
        screen.write(label, style, row: row, column: left + (right - left - label.width) / 2 + 1)
    }
}
