import BINWire

extension String {
    /// Creates the text of a field from any bytes. A byte that is not UTF-8 becomes the character U+10FE00 plus its value.
    public init(binBytes bytes: [UInt8]) { self.init(wire: bytes) }

    /// The bytes that servers have for this text.
    public var binBytes: [UInt8] { wireBytes }
}
