import BINWire

// Network headers are big-endian. In capture files, the byte order varies. Callers must check the bounds.

extension RawSpan {
    @inline(__always)
    func uint16(bigEndianAt offset: Int) -> UInt16 { uint16(uncheckedAt: offset).byteSwapped }

    @inline(__always)
    func uint32(bigEndianAt offset: Int) -> UInt32 { uint32(uncheckedAt: offset).byteSwapped }

    @inline(__always)
    func uint64(bigEndianAt offset: Int) -> UInt64 { uint64(uncheckedAt: offset).byteSwapped }

    @inline(__always)
    func uint16(at offset: Int, bigEndian: Bool) -> UInt16 {
        bigEndian ? uint16(bigEndianAt: offset) : uint16(uncheckedAt: offset)
    }

    @inline(__always)
    func uint32(at offset: Int, bigEndian: Bool) -> UInt32 {
        bigEndian ? uint32(bigEndianAt: offset) : uint32(uncheckedAt: offset)
    }

    @inline(__always)
    func uint64(at offset: Int, bigEndian: Bool) -> UInt64 {
        bigEndian ? uint64(bigEndianAt: offset) : uint64(uncheckedAt: offset)
    }
}
