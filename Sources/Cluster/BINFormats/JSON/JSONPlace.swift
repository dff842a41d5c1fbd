import Phrases

/// A JSON value that knows where it is in its file, so that errors can point to it.
struct JSONPlace {
    struct Fault: Error {
        let cause: String
        /// The index of the member or element at each depth.
        let path: [Int]
    }

    let value: JSONValue
    private let subject: String
    private let path: [Int]

    init(_ value: JSONValue, subject: String = "the file", path: [Int] = []) {
        (self.value, self.subject, self.path) = (value, subject, path)
    }

    var unlessNull: JSONPlace? { value == .null ? nil : self }

    func fault(_ cause: String) -> Fault { Fault(cause: cause, path: path) }

    private func expected(_ kind: String) -> Fault { fault("\(subject) must be \(kind), not \(value.text.prefix(40))") }

    subscript(name: String) -> JSONPlace? {
        guard case .object(let members) = value, let index = members.firstIndex(where: { $0.name == name }) else {
            return nil
        }
        return JSONPlace(members[index].value, subject: "'\(name)'", path: path + [index])
    }

    func member(_ name: String) throws(Fault) -> JSONPlace {
        guard case .object = value else { throw expected("an object") }
        guard let member = self[name] else { throw fault("'\(name)' is missing") }
        return member
    }

    /// Refuses an object with other members than `names`.
    func allow(_ names: [String]) throws(Fault) {
        guard case .object(let members) = value else { throw expected("an object") }
        guard let index = members.firstIndex(where: { !names.contains($0.name) }) else { return }
        let name = String(members[index].name.prefix(40))
        throw Fault(cause: "unknown member '\(name)': \(Self.hint(name, names))", path: path + [index])
    }

    func elements() throws(Fault) -> [JSONPlace] {
        guard let values = value.array else { throw expected("a list") }
        let subject = "an element of \(subject)"
        return values.enumerated().map { JSONPlace($1, subject: subject, path: path + [$0]) }
    }

    func members() throws(Fault) -> [(name: String, place: JSONPlace)] {
        guard case .object(let members) = value else { throw expected("an object") }
        return members.enumerated().map {
            ($1.name, JSONPlace($1.value, subject: "'\($1.name.prefix(40))'", path: path + [$0]))
        }
    }

    func text() throws(Fault) -> String {
        guard let text = value.string else { throw expected("a string") }
        return text
    }

    func number<Number: FixedWidthInteger>() throws(Fault) -> Number {
        guard let number = value.integer.flatMap({ Number(exactly: $0) }) else {
            throw expected("a whole number of \(Number.bitWidth) bits")
        }
        return number
    }

    /// Returns the choice that the value names.
    func choice<Choice>(of choices: [Choice]) throws(Fault) -> Choice {
        let word = String((value.string ?? value.text).prefix(40))
        if let choice = choices.first(where: { "\($0)" == word }) { return choice }
        throw fault("\(subject) cannot be '\(word)': \(Self.hint(word, choices.map { "\($0)" }))")
    }

    private static func hint(_ word: String, _ known: [String]) -> String {
        word.nearest(in: known).map { "did you mean '\($0)'?" }
            ?? "there are \(known.prefix(13).joined(separator: ", "))\(known.count > 13 ? " and others" : "")"
    }
}
