import BINWire
import Testing

@Suite struct ByteArrayTests {
    @Test func `numbers are written in both byte orders and overwritten in place`() {
        var bytes = [UInt8](littleEndian: Int16(-2))
        bytes.append(littleEndian: UInt32(0x0102_0304))
        bytes.append(bigEndian: UInt32(0x0102_0304))
        #expect(bytes == [0xFE, 0xFF, 4, 3, 2, 1, 1, 2, 3, 4])
        bytes.store(littleEndian: UInt16(0x0506), at: 8)
        #expect(bytes == [0xFE, 0xFF, 4, 3, 2, 1, 1, 2, 6, 5])
        let head = Array(bytes.prefix(2))
        bytes.append(head.span.bytes)
        #expect(bytes.count == 12 && bytes.span.bytes.array == bytes)
    }

    @Test func `hexadecimal digits are read in pairs`() {
        let bytes: [UInt8] = [0x00, 0x0F, 0xA0, 0xFF]
        #expect(bytes.hexadecimal == "000fa0ff")
        #expect([UInt8](hexadecimal: "000FA0ff") == bytes)
        #expect([UInt8](hexadecimal: "") == [])
        for text in ["0", "0g", "00 0", "٠٠", "ａ0"] { #expect([UInt8](hexadecimal: text) == nil, "\(text)") }
    }
}
