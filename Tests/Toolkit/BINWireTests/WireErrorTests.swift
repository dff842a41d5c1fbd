import BINWire
import Testing

@Suite struct WireErrorTests {
    @Test func `every error code has its own name and description`() {
        var names: Set<String> = []
        var sentences: Set<String> = []
        for code in WireError.Code.allCases {
            #expect(names.insert(code.rawValue).inserted && code.rawValue.allSatisfy(\.isLetter), "\(code.rawValue)")
            #expect(sentences.insert(code.description).inserted, "\(code.rawValue)")
            #expect(!code.description.hasSuffix("."))
        }
    }

    @Test func `an error has an offset, clamped to 32 bits`() {
        #expect("\(WireError(.badMagic, at: 0))" == "the packet does not begin with P4CK at offset 0")
        #expect(WireError(.textPastEnd, at: 1 << 40).offset == .max)
        #expect(WireError(.textPastEnd, at: -1).offset == 0)
    }
}
