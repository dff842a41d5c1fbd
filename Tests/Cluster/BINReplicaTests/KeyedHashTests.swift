import Testing

@testable import BINReplica

@Suite struct KeyedHashTests {
    /// The values are those of CPython's SipHash-1-3 with the key 0.
    @Test(
        arguments: [(1, 2_382_488_691), (7, 3_343_987_290), (8, 2_126_393_066), (21, 3_038_851_641)]
            as [(UInt8, UInt32)])
    func `the hash is SipHash`(length: UInt8, expected: UInt32) {
        let bytes = Array(0..<length)
        let hash = KeyedHash(seed: 0).hash(bytes.span.bytes)
        #expect(hash == expected)
    }

    @Test func `no input word cancels the seed`() {
        let bytes = [UInt8](repeating: 1, count: 8) + [0xE3, 0xC6, 0x88, 0x9C, 0xF0, 0x6A, 0xBC, 0x8E]
        let hashes = (0..<8).map { KeyedHash(seed: $0).hash(bytes.span.bytes) }
        #expect(Set(hashes).count == 8)
    }
}
