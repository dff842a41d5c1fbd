extension String {
    /// Decodes a text file as editors save it: UTF-8, or UTF-16 after a byte order mark. The mark is removed.
    package init?(savedText bytes: [UInt8]) {
        let isBigEndian = bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes.starts(with: [0xFF, 0xFE]) else {
            self.init(validating: bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0), as: UTF8.self)
            return
        }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let units = stride(from: 2, to: bytes.count, by: 2).map { UInt16(bytes[$0]) | UInt16(bytes[$0 + 1]) << 8 }
        self.init(validating: isBigEndian ? units.map(\.byteSwapped) : units, as: UTF16.self)
    }
}
