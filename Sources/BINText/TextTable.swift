/// A table whose columns are as wide as their widest cell.
package struct TextTable {
    private var rows: [[String]] = []
    private let firstNumber: Int

    /// - Parameter firstNumber: the first column with numbers. It and all later columns are right-aligned.
    package init(_ titles: [String], numbersFrom firstNumber: Int = .max) {
        rows.append(titles)
        self.firstNumber = firstNumber
    }

    /// Adds a row. Control characters in cells are escaped, and very long cells are cut.
    package mutating func append(_ row: [String]) { rows.append(row.map(FieldText.shown)) }

    /// Leaves out columns until the table fits a terminal: those with the given titles, in this order.
    package mutating func fit(_ columns: Int, leavingOut titles: [String]) {
        for title in titles where widths.reduce(0, +) + 2 * (widths.count - 1) > columns {
            guard let column = rows[0].firstIndex(of: title) else { continue }
            for row in rows.indices { rows[row].remove(at: column) }
        }
    }

    private var widths: [Int] {
        rows.reduce(into: []) { widths, row in
            for (column, cell) in row.enumerated() {
                if column == widths.count { widths.append(0) }
                widths[column] = max(widths[column], cell.width)
            }
        }
    }

    package func write(to output: OutputBuffer, indent: String = "") {
        let widths = self.widths
        for row in rows {
            var line = indent
            for (column, cell) in row.enumerated() {
                line += cell.padded(to: widths[column], onTheLeft: column >= firstNumber) + "  "
            }
            while line.last == " " { line.removeLast() }
            output.append(line)
            output.append("\n")
        }
    }
}
