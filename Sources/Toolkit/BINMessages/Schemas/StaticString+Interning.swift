import Synchronization

// Visitors and descriptions name their fields with a `StaticString`, but the names of a schema or of a
// `Codable` type are known only at run time.
// A `StaticString` is a frozen struct: an address, a length, and flags that are 0 for a pointer to UTF-8. Its bytes must
// end with a zero and last forever, so each distinct name is allocated once and never freed.

extension StaticString {
    private static let interned = Mutex<[[UInt8]: StaticString]>([:])

    package init(interning text: String) {
        let bytes = Array(text.utf8)
        self = Self.interned.withLock { interned in
            if let known = interned[bytes] { return known }
            let memory = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: bytes.count + 1)
            _ = unsafe memory.initialize(fromContentsOf: bytes + [0])
            let parts = (UInt(bitPattern: memory.baseAddress), bytes.count, UInt8(0))
            let string = unsafe unsafeBitCast(parts, to: StaticString.self)
            interned[bytes] = string
            return string
        }
    }
}
