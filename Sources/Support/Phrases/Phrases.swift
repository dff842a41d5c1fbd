extension [String] {
    /// The elements as a list in a sentence, such as `a, b and c`.
    package var listed: String {
        count < 2 ? joined() : dropLast().joined(separator: ", ") + " and " + self[count - 1]
    }

    /// Returns the first elements as a list in a sentence, such as `a, b and 3 more`.
    package func listed(atMost limit: Int) -> String {
        (count > limit ? [String](prefix(limit)) + ["\(count - limit) more"] : self).listed
    }
}

extension Int {
    /// Returns the number with a noun, such as `1 phone` or `2 phones`.
    package func counted(_ noun: String) -> String { self == 1 ? "1 \(noun)" : "\(self) \(noun)s" }
}
