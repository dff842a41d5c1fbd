package import BINWire

/// Fills a message with generated values, for test vectors, fuzzing and round-trip tests.
///
/// The same strategy and seed always give the same values. The texts of the message are in ``arena``.
package struct Filler: FieldVisitor {
    /// The way in which values are chosen.
    package enum Strategy: String, Sendable, CaseIterable {
        /// Every field is zero or empty, unless that is invalid. Optional fields are absent.
        case empty
        /// Every list has one element. Values are easy to read: most texts are the name of their field.
        case small
        /// Like ``small``, but every text is a single letter.
        case brief
        /// Numbers are at the ends of their ranges. Texts are empty, short, long, in other alphabets, or not UTF-8.
        case boundary
        /// Like ``small``, but the first list has its maximum length, if that is at most 128.
        case full
        /// Values are random but valid.
        case random
    }

    /// A fixed value for a field, regardless of the strategy.
    package enum Choice: Hashable, Sendable {
        /// The value of an integer or a count.
        case integer(Int32)
        case text([UInt8])
    }

    package private(set) var arena = TextArena()

    private let strategy: Strategy
    private let hints: FillHints
    private let choices: [String: Choice]
    private var generator: SeededRandom
    private var values: FillValues
    /// The number of groups that may still be generated. It keeps nested lists from growing too large.
    private var groupsLeft = 150
    private var hasFullList = false

    /// The maximum length of lists that ``Strategy/full`` fills completely.
    private static let longestFullList: Int32 = 128

    /// - Parameters:
    ///   - seed: varies the values within the strategy.
    ///   - fields: the declaration of the message. The filler uses it to meet some conditions of optional fields.
    ///   - choices: fixed values for certain fields, by field name.
    package init(
        _ strategy: Strategy, seed: UInt64 = 0, fields: [FieldDeclaration] = [], choices: [String: Choice] = [:]
    ) {
        self.strategy = strategy
        self.hints = FillHints(fields)
        self.choices = choices
        self.generator = SeededRandom(seed: seed &+ SeededRandom.increment)
        self.values = FillValues(strategy, seed: seed)
    }

    /// Returns the value of an integer field: from `choices`, from `hints`, or a generated one.
    private mutating func number(_ field: FieldLabel) -> Int32 {
        let name = field.name.description
        if case .integer(let value)? = choices[name] { return value }
        return hint(hints.integers[name]) ?? values.integer(field.meaning, &generator)
    }

    private mutating func string(_ field: FieldLabel) -> [UInt8] {
        let name = field.name.description
        if case .text(let value)? = choices[name] { return value }
        return hint(hints.texts[name]).map { Array($0.utf8) } ?? values.text(name, field.meaning, &generator)
    }

    /// Returns one of `values`; nil if `values` is nil or empty, or if the strategy is ``Strategy/empty``.
    private mutating func hint<Value>(_ values: [Value]?) -> Value? {
        guard let values, !values.isEmpty else { return nil }
        return switch strategy {
        case .empty: nil
        case .small, .brief, .full: values[0]
        case .boundary, .random: values[generator.next(below: values.count)]
        }
    }

    package mutating func integer(_ field: FieldLabel, _ value: inout Int32) { value = number(field) }

    package mutating func text(_ field: FieldLabel, _ value: inout Text) { value = arena.add(string(field)) }

    package mutating func fixedText(_ field: FieldLabel, _ value: inout Text, size: Int32) {
        value = arena.add(values.fixedText(size: Int(size), field.meaning, &generator))
    }

    package mutating func value64(_ field: FieldLabel, _ value: inout UInt64) {
        value = values.value64(field.meaning, &generator)
    }

    package mutating func value32(_ field: FieldLabel, _ value: inout Int32) { value = number(field) }

    package mutating func count(_ field: FieldLabel, _ value: inout Int32, atMost limit: Int32) {
        value = min(limit, listLength(field, limit))
    }

    private mutating func listLength(_ field: FieldLabel, _ limit: Int32) -> Int32 {
        if case .integer(let value)? = choices[field.name.description] { return value }
        switch strategy {
        case .empty: return 0
        case .small, .brief: return 1
        case .boundary: return Int32(generator.next(below: 3))
        case .random: return Int32(generator.next(below: 4))
        case .full:
            guard !hasFullList else { return 1 }
            hasFullList = true
            return limit <= Filler.longestFullList ? limit : 3
        }
    }

    package mutating func integers(_ field: FieldLabel, _ values: inout [Int32], count: Int32) {
        values = []
        for _ in 0..<max(0, count) { values.append(number(field)) }
    }

    package mutating func texts(_ field: FieldLabel, _ values: inout TextList, count: Int32) {
        var strings: [[UInt8]] = []
        for _ in 0..<max(0, count) { strings.append(string(field)) }
        values = arena.addList(strings)
    }

    package mutating func records<Group: FieldGroup>(
        _ field: FieldLabel, _ values: inout [Group], count: Int32?, in layout: Group.Layout
    ) throws(WireError) {
        values = []
        for _ in 0..<max(0, count ?? listLength(field, .max)) {
            // If a count precedes the list, the list must have exactly that length. Otherwise it may end early.
            guard groupsLeft > 0 || count != nil else { return }
            groupsLeft -= 1
            var group = Group()
            try group.fields(&self, in: layout)
            values.append(group)
        }
    }

    package mutating func rest(_ field: FieldLabel, _ value: inout Text) {
        // The chunks of a sync are separate messages, so they are left out here.
        let isChunks = field.meaning == .chunks || field.meaning == .unsizedChunks
        value = isChunks ? Text() : arena.add(string(field))
    }

    package mutating func begin(_ condition: TextCondition, on field: StaticString, text: Text) -> Bool {
        condition.holds(for: text, in: arena.span)
    }

    package mutating func beginRemainder(_ isPresent: inout Bool) -> Bool {
        switch strategy {
        case .empty: isPresent = false
        case .small, .brief, .full: isPresent = true
        case .boundary, .random: isPresent = generator.next(below: 4) > 0
        }
        return isPresent
    }
}

/// Test values for the fields on which conditions depend. For each condition, at least one value meets it.
package struct FillHints: Sendable {
    package private(set) var integers: [String: [Int32]] = [:]
    package private(set) var texts: [String: [String]] = [:]

    package init(_ fields: [FieldDeclaration]) {
        collect(fields)
        for (name, values) in integers where !values.contains(0) { integers[name] = values + [0] }
    }

    private mutating func collect(_ fields: [FieldDeclaration]) {
        for field in fields {
            switch field.shape {
            case .condition(.equals(let value), let inner):
                FillHints.add([value], to: &integers[field.name, default: []])
                collect(inner)
            case .condition(.differs(let value), let inner):
                FillHints.add([value == 0 ? 1 : 0, value], to: &integers[field.name, default: []])
                collect(inner)
            case .textCondition(.equals(let text), let inner):
                FillHints.add([text], to: &texts[field.name, default: []])
                collect(inner)
            case .textCondition(.isNone(let others), let inner):
                let other = others.map { $0.prefix(1) }.joined() + "-other"
                FillHints.add([other], to: &texts[field.name, default: []])
                collect(inner)
            case .textCondition(.isNotEmpty, let inner):
                FillHints.add([field.name, ""], to: &texts[field.name, default: []])
                collect(inner)
            case .records(_, let inner), .remainder(let inner), .group(let inner): collect(inner)
            case .integer, .text, .fixedText, .value64, .value32, .count, .integers, .texts, .rest: break
            }
        }
    }

    private static func add<Value: Equatable>(_ values: [Value], to known: inout [Value]) {
        for value in values where !known.contains(value) { known.append(value) }
    }
}

extension SeededRandom {
    /// Returns a number from 0 to `limit` − 1. The test vectors of the Spec depend on this exact calculation.
    mutating func next(below limit: Int) -> Int { Int(next() % UInt64(max(1, limit))) }
}
