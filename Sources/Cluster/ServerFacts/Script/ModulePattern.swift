/// The first argument of `modparam`: an extended regular expression of POSIX for whole names, in any case.
///
/// It is matched without backtracking, so no pattern takes long.
struct ModulePattern {
    /// For each position in the name, the positions at which a match from there can end, as bits.
    private typealias Reach = [UInt32]

    private static let lengthLimit = 400

    private var rest: ArraySlice<UInt8>
    private let name: [UInt8]

    /// Returns the names in a pattern that is only a list, such as `a|b` or `(a|b)`; otherwise nil.
    static func names(in pattern: String) -> [String]? {
        let list = pattern.hasPrefix("(") && pattern.hasSuffix(")") ? pattern.dropFirst().dropLast() : pattern[...]
        guard list.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" || $0 == "|" }) else { return nil }
        return list.lowercased().split(separator: "|").map(String.init)
    }

    /// Returns nil if the pattern is invalid, or has something that is not known here, such as a count in braces.
    static func matches(_ pattern: String, _ name: String) -> Bool? {
        guard pattern.utf8.count <= lengthLimit else { return nil }
        guard name.utf8.count < UInt32.bitWidth else { return false }
        var parser = Self(rest: Array(pattern.lowercased().utf8)[...], name: Array(name.utf8))
        guard let reach = parser.alternatives(depth: 0), parser.rest.isEmpty else { return nil }
        return reach[0] >> name.utf8.count & 1 == 1
    }

    private var empty: Reach { (0...name.count).map { 1 << UInt32($0) } }

    private func one(_ accepts: (UInt8) -> Bool) -> Reach {
        name.indices.map { accepts(name[$0]) ? 2 << UInt32($0) : 0 } + [0]
    }

    private func joined(_ first: Reach, _ second: Reach) -> Reach {
        first.map { ends in
            var ends = ends
            var result: UInt32 = 0
            while ends != 0 {
                result |= second[ends.trailingZeroBitCount]
                ends &= ends - 1
            }
            return result
        }
    }

    private func either(_ first: Reach, _ second: Reach) -> Reach { zip(first, second).map { $0 | $1 } }

    private mutating func take(_ mark: Unicode.Scalar) -> Bool {
        guard rest.first == UInt8(ascii: mark) else { return false }
        rest.removeFirst()
        return true
    }

    private mutating func alternatives(depth: Int) -> Reach? {
        var result = one { _ in false }
        repeat {
            var sequence = empty
            while let next = rest.first, !"|)".utf8.contains(next) {
                guard let atom = atom(depth: depth) else { return nil }
                sequence = joined(sequence, repeated(atom))
            }
            result = either(result, sequence)
        } while take("|")
        return result
    }

    private mutating func repeated(_ atom: Reach) -> Reach {
        var result = atom
        while let mark = rest.first, "*+?".utf8.contains(mark) {
            rest.removeFirst()
            if mark != UInt8(ascii: "+") { result = either(result, empty) }
            // Each round doubles the number of repetitions.
            for _ in 0..<5 where mark != UInt8(ascii: "?") { result = either(result, joined(result, result)) }
        }
        return result
    }

    private mutating func atom(depth: Int) -> Reach? {
        guard let byte = rest.popFirst() else { return nil }
        switch Unicode.Scalar(byte) {
        case "(":
            guard depth < 16, let inner = alternatives(depth: depth + 1), take(")") else { return nil }
            return inner
        case "[":
            let isNegated = take("^")
            let members = Array(rest.prefix { $0 != UInt8(ascii: "]") })
            rest = rest.dropFirst(members.count)
            guard take("]"), !members.isEmpty, !members.contains(UInt8(ascii: "[")) else { return nil }
            let dashes = members.indices.dropFirst().dropLast().filter { members[$0] == UInt8(ascii: "-") }
            return one { letter in
                let isInRange = dashes.contains { members[$0 - 1] <= letter && letter <= members[$0 + 1] }
                return (isInRange || members.contains(letter)) != isNegated
            }
        case ".": return one { _ in true }
        case "^": return empty.map { $0 & 1 }
        case "$": return empty.map { $0 & (1 << UInt32(name.count)) }
        case "*", "+", "?", "{", "\\": return nil
        default: return one { $0 == byte }
        }
    }
}
