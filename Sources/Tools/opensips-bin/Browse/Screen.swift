import BINFormats
import BINWire

/// The contents of a terminal: a grid of characters with styles.
struct Screen: Equatable {
    struct Cell: Equatable {
        /// Nil in the second column of a wide character.
        var character: Character? = " "
        var style = Terminal.Style.plain
        var isHighlighted = false
    }

    let rows: Int
    let columns: Int
    private var cells: [[Cell]]

    init(rows: Int, columns: Int) {
        self.rows = rows
        self.columns = columns
        cells = Array(repeating: Array(repeating: Cell(), count: columns), count: rows)
    }

    /// Writes a text into a row. Cuts off the part that does not fit. Control characters are replaced.
    mutating func write(_ text: String, _ style: Terminal.Style = .plain, row: Int, column: Int) {
        guard cells.indices.contains(row), column >= 0 else { return }
        var column = column
        for character in text {
            let width = character.width
            guard column + width <= columns else { return }
            let isSafe = !character.unicodeScalars.contains(where: \.isUnsafe)
            cells[row][column].character = isSafe ? character : "·"
            cells[row][column].style = style
            if width == 2 { cells[row][column + 1].character = nil }
            column += width
        }
    }

    mutating func highlight(row: Int) {
        guard cells.indices.contains(row) else { return }
        for column in 0..<columns { cells[row][column].isHighlighted = true }
    }

    /// Returns the characters of a row, without the spaces at its end.
    func text(row: Int) -> String {
        var text = String(cells[row].compactMap(\.character))
        while text.last == " " { text.removeLast() }
        return text
    }

    /// Returns the characters and escape sequences that turn `previous` into this screen. They redraw only changed rows.
    func changes(from previous: Screen?, _ terminal: Terminal) -> String {
        var output = ""
        let isNew = previous?.rows != rows || previous?.columns != columns
        if isNew { output += "\u{1B}[0m\u{1B}[2J" }
        for row in 0..<rows where isNew || previous?.cells[row] != cells[row] {
            output += "\u{1B}[\(row + 1);1H\u{1B}[K"
            let end = (cells[row].lastIndex { $0 != Cell() } ?? -1) + 1
            for run in Screen.runs(cells[row][..<end]) {
                if run.isHighlighted { output += "\u{1B}[7m" }
                output += "\(terminal.begin(run.style))\(run.text)"
                if run.isHighlighted || run.style != .plain { output += "\u{1B}[0m" }
            }
        }
        return output
    }

    /// Joins neighbouring cells that look the same.
    private static func runs(
        _ cells: ArraySlice<Cell>
    ) -> [(text: String, style: Terminal.Style, isHighlighted: Bool)] {
        var runs: [(text: String, style: Terminal.Style, isHighlighted: Bool)] = []
        for cell in cells {
            guard let character = cell.character else { continue }
            if let last = runs.last, last.style == cell.style, last.isHighlighted == cell.isHighlighted {
                runs[runs.count - 1].text.append(character)
            } else {
                runs.append((String(character), cell.style, cell.isHighlighted))
            }
        }
        return runs
    }
}
