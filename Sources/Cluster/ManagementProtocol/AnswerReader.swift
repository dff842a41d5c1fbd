package import BINFormats
import BINMessages
import BINWire

/// Parses an answer of the management interface piece by piece.
///
/// The objects in the arrays of one name are returned one by one, so that memory does not grow with their number.
package struct AnswerReader: Sendable {
    package struct Element: Equatable, Sendable {
        package let value: JSONValue
        /// The latest member `name` before the array. In a list of contacts, this is their table.
        package let group: String
    }

    package struct Failure: Error, Equatable, CustomStringConvertible {
        package let description: String

        static let longPart = Failure(description: "a part of the answer has more than \(limit >> 20) MB")
    }

    /// The maximum length of one element, and of the answer without its elements, in bytes.
    package static let limit = 4 << 20

    private let list: String?
    /// The answer without the elements.
    private var frame: [UInt8] = []
    private var element: [UInt8] = []
    private var nesting = JSONNesting()
    /// The depth between the elements of the list; nil outside of it.
    private var listDepth: Int?
    private var stringStart = 0
    private var lastString = ""
    private var group = ""

    /// - Parameter list: the name of the arrays whose elements ``read(_:)`` returns.
    package init(list: String?) { self.list = list }

    /// Reads the next bytes, and returns the elements that they complete.
    package mutating func read(_ bytes: [UInt8]) throws(Failure) -> [Element] {
        var elements: [Element] = []
        for byte in bytes {
            guard let listDepth else {
                readFrame(byte)
                continue
            }
            guard try readList(byte, at: listDepth) else { continue }
            elements.append(Element(value: try Self.parse(element), group: group))
            element.removeAll(keepingCapacity: true)
        }
        guard max(frame.count, element.count) <= Self.limit else { throw .longPart }
        return elements
    }

    /// Returns the answer, in which the lists are empty.
    package func finish() throws(Failure) -> JSONValue {
        guard listDepth == nil else { throw Failure(description: "the answer ends in the middle") }
        return try Self.parse(frame)
    }

    private mutating func readFrame(_ byte: UInt8) {
        frame.append(byte)
        if !nesting.isInString { stringStart = frame.count }
        if nesting.take(byte) {
            guard !nesting.isInString else { return }
            let string = String(decoding: frame[stringStart...].dropLast(), as: UTF8.self)
            if lastString == "name" { group = string }
            lastString = string
        } else if byte > 0x20, byte != UInt8(ascii: ":") {
            if byte == UInt8(ascii: "["), lastString == list { listDepth = nesting.depth }
            lastString = ""
        }
    }

    /// Returns whether the byte completes an element.
    private mutating func readList(_ byte: UInt8, at depth: Int) throws(Failure) -> Bool {
        if nesting.depth == depth, byte != UInt8(ascii: "{") {
            if byte == UInt8(ascii: "]") {
                nesting.take(byte)
                listDepth = nil
                frame.append(byte)
            } else if byte > 0x20, byte != UInt8(ascii: ",") {
                throw Failure(description: "the list in the answer is damaged")
            }
            return false
        }
        element.append(byte)
        nesting.take(byte)
        return nesting.depth == depth
    }

    private static func parse(_ bytes: [UInt8]) throws(Failure) -> JSONValue {
        do {
            // Servers copy the bytes of phones, which need not be UTF-8, and can repeat a name (MI-5).
            return try JSONParser.parse(Array(String(wire: bytes).utf8), isStrict: false)
        } catch {
            throw Failure(description: "the answer is not JSON: \(error.reason)")
        }
    }
}
