import BINReplica
import BINWire
import Testing

@Suite struct SearchedTextTests {
    @Test(arguments: [
        ("alice", "sip:alice@example.org", true), ("ALICE", "sip:Alice@example.org", true),
        ("alicf", "sip:alice@example.org", false), ("org", "sip:alice@example.org", true), ("a", "", false),
        ("aab", "aaab", true), ("abab", "abaabab", true), ("ü", "Grüße", true), ("sips:alice", "sip:alice", false),
    ])
    func `a text is found at any place, whatever its case`(word: String, text: String, isFound: Bool) throws {
        #expect(try #require(SearchedText(word)).isFound(in: text) == isFound)
    }

    @Test func `an empty text cannot be searched`() { #expect(SearchedText("") == nil) }

    @Test func `the search finds the same as a comparison at each position`() throws {
        var random = SeededRandom(seed: 3)
        for _ in 0..<2000 {
            func letters(_ length: Int) -> String {
                String((0..<length).map { _ in Character(["a", "b", "B"][Int.random(in: 0..<3, using: &random)]) })
            }
            let word = letters(Int.random(in: 1...4, using: &random))
            let text = letters(Int.random(in: 0...12, using: &random))
            let (low, wanted) = (Array(text.lowercased()), Array(word.lowercased()))
            let isFound = low.indices.contains { low[$0...].starts(with: wanted) }
            #expect(try #require(SearchedText(word)).isFound(in: text) == isFound, "\(word) in \(text)")
        }
    }
}
