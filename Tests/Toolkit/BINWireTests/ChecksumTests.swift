import BINWire
import Testing

@Suite struct ChecksumTests {
    @Test func `the CRC without final inversion has the standard check value`() {
        let checksum = Checksum.compute(Array("123456789".utf8).span.bytes)
        #expect(checksum == 0x340B_C6D9)
    }
}
