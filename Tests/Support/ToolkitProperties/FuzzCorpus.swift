import BINWire

/// The inputs of a corpus in one file. Each input is stored as its length in four little-endian bytes, followed by its
/// bytes.
///
/// Thousands of small files would otherwise make up most of the repository.
public enum FuzzCorpus {
    /// Returns the file for some inputs, shortest first, so that it changes little between versions.
    public static func pack(_ inputs: [[UInt8]]) -> [UInt8] {
        var file: [UInt8] = []
        for input in inputs.sorted(by: precedes) {
            file.append(littleEndian: UInt32(input.count))
            file += input
        }
        return file
    }

    private static func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count ? left.lexicographicallyPrecedes(right) : left.count < right.count
    }

    /// Returns the inputs in a file; nil if the file is invalid.
    public static func unpack(_ file: [UInt8]) -> [[UInt8]]? {
        var reader = InputReader(file.span.bytes)
        var inputs: [[UInt8]] = []
        while !reader.isAtEnd {
            let length = Int(reader.number32())
            let input = reader.take(length).array
            guard input.count == length else { return nil }
            inputs.append(input)
        }
        return inputs
    }
}
