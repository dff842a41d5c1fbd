// Callers must know that the text lies in the span.

extension RawSpan {
    /// Calls `body` with the bytes of a text, eight at a time. Calls can overlap, and a short text is repeated.
    @inlinable @inline(always)
    package func forEachWord(of text: Text, _ body: (UInt64) -> Void) {
        let (start, length) = (Int(text.offset), Int(text.length))
        if length >= 8 {
            forEachLongWord(from: start, length: length) { word, _ in body(word) }
        } else if length >= 4 {
            let end = uint32(uncheckedAt: start &+ length &- 4)
            body(UInt64(uint32(uncheckedAt: start)) | UInt64(end) << 32)
        } else if length > 0 {
            let middle = uint8(uncheckedAt: start &+ length / 2)
            let end = uint8(uncheckedAt: start &+ length &- 1)
            let word = UInt64(uint8(uncheckedAt: start)) | UInt64(middle) << 8 | UInt64(end) << 16
            body(word | word << 24 | word << 48)
        }
    }

    /// The same for at least eight bytes, with the offset of each word. Most texts need no loop.
    @inlinable @inline(always)
    func forEachLongWord(from start: Int, length: Int, _ body: (UInt64, Int) -> Void) {
        let last = start &+ length &- 8
        body(uint64(uncheckedAt: start), start)
        body(uint64(uncheckedAt: last), last)
        guard length > 16 else { return }
        body(uint64(uncheckedAt: start &+ 8), start &+ 8)
        guard length > 24 else { return }
        body(uint64(uncheckedAt: start &+ 16), start &+ 16)
        var offset = start &+ 24
        while offset < last {
            body(uint64(uncheckedAt: offset), offset)
            offset &+= 8
        }
    }
}
