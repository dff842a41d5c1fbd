extension DialogText {
    /// A name and its value, with escapes resolved.
    public struct Record: Hashable, Sendable {
        /// The name of the variable or profile. Shared profiles end with `/b` (over BIN) or `/s` (over a cachedb).
        public var name: [UInt8]
        /// The type of the value: 1 for a string, 2 for an integer, 3 for a Boolean. Always 1 in the untyped form.
        ///
        /// Integers and Booleans are decimal numbers. Any other type is unknown, and its value is kept as it came.
        /// The type 255 stands for the rest of a damaged text, and has no name.
        public var type: UInt8
        public var value: [UInt8]

        public init(name: [UInt8], type: UInt8 = 1, value: [UInt8]) {
            self.name = name
            self.type = type
            self.value = value
        }
    }
}

extension DialogText.Record {
    /// The type of a deleted variable. Servers that got the deletion keep an entry, and 4.0.4 writes it into its texts (DL-3).
    package static let deletedType: UInt8 = 0
    package static let stringType: UInt8 = 1
    package static let integerType: UInt8 = 2
    package static let booleanType: UInt8 = 3
    /// The type of a listed value whose number the list does not show. It is written as `?`, which no server reads.
    package static let unnamedType = UInt8(ascii: "?") - UInt8(ascii: "0")
    private static let restType = UInt8.max

    package init(name: [UInt8], type: UInt8, number: Int32) {
        self.init(name: name, type: type, value: Array("\(number)".utf8))
    }

    /// Creates the record for the bytes of a text that cannot be divided into records.
    package init(rest: [UInt8]) { self.init(name: [], type: Self.restType, value: rest) }

    package var isRest: Bool { type == Self.restType }

    package var isBoolean: Bool { type == Self.booleanType }

    /// The value of an integer or a Boolean; nil for other types, and unless it is written as servers write it.
    package var number: Int32? {
        guard type == Self.integerType || isBoolean, let number = Int32(String(decoding: value, as: UTF8.self)) else {
            return nil
        }
        return "\(number)".utf8.elementsEqual(value) ? number : nil
    }

    /// Whether the type is known, and the value fits it.
    package var isReadable: Bool { type == Self.stringType || number != nil }

    /// The record with a Boolean as an integer.
    var withoutBoolean: Self {
        isBoolean && isReadable ? Self(name: name, type: Self.integerType, value: value) : self
    }
}

extension Release {
    /// The first release with Boolean dialog variables (DL-48).
    package static let firstWithBooleanVariables = Release(4, 0, 4)

    package var hasBooleanVariables: Bool { self >= Self.firstWithBooleanVariables }
}
