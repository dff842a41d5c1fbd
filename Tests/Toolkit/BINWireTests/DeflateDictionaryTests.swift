import BINWire
import Foundation
import TestSupport
import Testing

@Suite struct DeflateDictionaryTests {
    @Test func `dictionary 1 equals the file in the Spec`() throws {
        let file = URL(fileURLWithPath: Repository.path("Spec/extensions/deflate-dictionary-1.bin"))
        let bytes = [UInt8](try Data(contentsOf: file))
        #expect(DeflateDictionary.bin1.bytes == bytes)
        #expect(bytes.count <= 4096)
    }

    @Test func `the identifier of a dictionary is the Adler-32 of its bytes`() throws {
        // The usual example for Adler-32.
        #expect(DeflateDictionary(Array("Wikipedia".utf8))?.id == 0x11E6_0398)
        var low: UInt32 = 1
        var high: UInt32 = 0
        for byte in DeflateDictionary.bin1.bytes {
            low = (low + UInt32(byte)) % 65_521
            high = (high + low) % 65_521
        }
        #expect(DeflateDictionary.bin1.id == Int32(bitPattern: high << 16 | low))
        #expect(DeflateDictionary.bin1.id == Int32(bitPattern: 0xE2CB_14EB))
    }

    @Test func `a dictionary has between 1 and 32768 bytes`() {
        #expect(DeflateDictionary([]) == nil)
        #expect(DeflateDictionary([UInt8](repeating: 1, count: 32_769)) == nil)
        #expect(DeflateDictionary([UInt8](repeating: 1, count: 32_768)) != nil)
    }
}
