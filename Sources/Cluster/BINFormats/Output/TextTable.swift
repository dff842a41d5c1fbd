import BINMessages
import BINWire

/// A table whose columns are as wide as their widest cell. It keeps all cells in one buffer, because it may have millions.
package struct TextTable {
    private let titles: [String]
    private let firstNumber: Int
    private var bytes: [UInt8] = []
    /// The length of each cell in bytes and in columns of a terminal.
    private var cells: [(length: UInt16, width: UInt16)] = []
    /// The number of cells in each row.
    private var rows: [UInt16] = []
    /// The number of cells in the row that has not ended yet.
    private var column = 0
    private var widths: [Int] = []
    private var hidden: Set<Int> = []

    /// - Parameter firstNumber: the first column with numbers. It and all later columns are right-aligned.
    package init(_ titles: [String], numbersFrom firstNumber: Int = .max) {
        (self.titles, self.firstNumber) = (titles, firstNumber)
        append(titles)
    }

    /// Adds a row. Control characters in cells are escaped, and very long cells are cut.
    package mutating func append(_ row: [String]) {
        for text in row { append(cell: text) }
        endRow()
    }

    mutating func append(cell text: String) { text.withBytes { append(cell: $0) } }

    /// Adds a cell to the current row. Bytes that are not UTF-8 are replaced.
    mutating func append(cell text: RawSpan) {
        if text.byteCount <= FieldText.longestText, text.isPrintableASCII { return append(text, width: text.byteCount) }
        let shown = FieldText.shown(text.withUnsafeBytes { String(decoding: $0, as: UTF8.self) })
        shown.withBytes { append($0.extracting(first: Int(UInt16.max)), width: shown.width) }
    }

    private mutating func append(_ text: RawSpan, width: Int) {
        bytes.append(addingCapacity: text.byteCount) { $0.append(text) }
        cells.append((UInt16(text.byteCount), UInt16(clamping: width)))
        if column == widths.count { widths.append(0) }
        if width > widths[column] { widths[column] = width }
        column += 1
    }

    mutating func endRow() { rows.append(UInt16(clamping: exchange(&column, with: 0))) }

    /// Leaves out columns until the table fits a terminal: those with the given titles, in this order.
    package mutating func fit(_ columns: Int, leavingOut details: [String]) {
        for title in details {
            let needed = widths.indices.filter { !hidden.contains($0) }.reduce(-2) { $0 + widths[$1] + 2 }
            if needed > columns, let column = titles.firstIndex(of: title) { hidden.insert(column) }
        }
    }

    package func write(to output: OutputBuffer, indent: String = "") {
        let isShown = widths.indices.map { !hidden.contains($0) }
        var (cell, start) = (0, 0)
        for count in rows {
            output.append(indent)
            // Spaces wait for the next text, so that no line ends with them.
            var spaces = 0
            for column in 0..<Int(count) {
                let (length, padding) = (Int(cells[cell].length), widths[column] - Int(cells[cell].width))
                defer { (cell, start) = (cell + 1, start + length) }
                guard isShown[column] else { continue }
                if column >= firstNumber { spaces += padding }
                if length > 0 {
                    output.append(spaces: exchange(&spaces, with: 0))
                    output.append(bytes.span.bytes.extracting(start..<start + length))
                }
                spaces += column >= firstNumber ? 2 : padding + 2
            }
            output.append(UInt8(ascii: "\n"))
            output.flushIfFull()
        }
    }
}
