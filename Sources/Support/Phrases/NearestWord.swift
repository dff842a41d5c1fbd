extension String {
    /// Returns the most similar word; nil if all words differ from this one in more than two letters.
    package func nearest(in words: [String]) -> String? {
        closest(in: words).flatMap { distance(to: $0) <= 2 ? $0 : nil }
    }

    /// Returns the most similar word, however much it differs.
    package func closest(in words: some Sequence<String>) -> String? {
        words.map { (word: $0, distance: distance(to: $0)) }.min { $0.distance < $1.distance }?.word
    }

    /// Returns how many letters must be inserted, removed or replaced to turn this word into another one.
    private func distance(to other: String) -> Int {
        let letters = Array(other)
        var row = Array(0...letters.count)
        for (index, letter) in prefix(64).enumerated() {
            var diagonal = row[0]
            row[0] = index + 1
            for column in letters.indices {
                let cost = Swift.min(
                    row[column] + 1, row[column + 1] + 1, diagonal + (letter == letters[column] ? 0 : 1))
                diagonal = row[column + 1]
                row[column + 1] = cost
            }
        }
        return row[letters.count]
    }
}
