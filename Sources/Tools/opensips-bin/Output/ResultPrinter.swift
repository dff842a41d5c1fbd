import BINFormats
import Phrases

struct ResultPrinter {
    private let output = OutputBuffer()
    private let isJSON: Bool
    private var table: TextTable
    private let details: [String]
    private(set) var count = 0

    /// - Parameter details: the titles of columns that narrow terminals do not show, the least important first.
    init(_ titles: [String], details: [String] = [], json: Bool) {
        isJSON = json
        table = TextTable(titles)
        self.details = details
    }

    /// Prints a result as a row or as an object. Returns false if the reader of the output has closed it.
    @discardableResult
    mutating func print(_ row: @autoclosure () -> [String], _ object: @autoclosure () -> JSONValue) -> Bool {
        count += 1
        if isJSON {
            output.append(line: object())
            output.flushIfFull()
        } else {
            table.append(row())
        }
        return !output.isClosed
    }

    /// Prints a record as an object, or as a row with the given fields. Returns false if the reader has closed the output.
    mutating func print(_ record: ListedRecord, fields: [String]) -> Bool {
        count += 1
        if isJSON {
            record.writeObject(to: output, protectsID: true)
            output.append(UInt8(ascii: "\n"))
            output.flushIfFull()
        } else {
            record.appendRow(fields, to: &table)
        }
        return !output.isClosed
    }

    /// Returns how many results were printed, or that none of those that were looked at matches.
    func summary(_ noun: String, of total: Int) -> String {
        if output.isClosed { return "the output ended before the last \(noun)" }
        return count == 0 && total > 0 ? "none of \(total.counted(noun)) matches" : count.counted(noun)
    }

    /// Prints the table, or the last JSON lines. Must be called after the last result.
    mutating func finish() {
        if let width = Terminal.width { table.fit(width, leavingOut: details) }
        if !isJSON, count > 0 { table.write(to: output) }
        output.flush()
    }
}
