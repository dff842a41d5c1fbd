package import BINFormats
import LibC

/// The reason why vectors cannot be read, or why a program cannot be tested with them.
package struct VectorError: Error, CustomStringConvertible {
    package let description: String
}

/// A test whose actual result differs from the expected result.
package struct VectorFailure {
    package let file: String
    package let number: Int64
    package let comment: String
    package let expected: String
    package let seen: String
}

/// A folder of vector files, such as `Spec/vectors`.
package struct VectorFolder {
    package let path: String
    /// The names of the vector files in alphabetical order. Schemas are left out.
    package let names: [String]

    /// - Parameter only: the names of the files to use; empty for all.
    package init(_ path: String, only: [String] = []) throws(VectorError) {
        self.path = path
        guard let folder = opendir(path) else {
            throw VectorError(description: "cannot read \(path): \(SystemError.last)")
        }
        defer { closedir(folder) }
        var names: [String] = []
        while let entry = readdir(folder) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                String(cString: UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self))
            }
            if name.hasSuffix(".json"), !name.hasSuffix(".schema.json"), only.isEmpty || only.contains(name) {
                names.append(name)
            }
        }
        self.names = names.sorted()
        guard !names.isEmpty else { throw VectorError(description: "\(path) contains no such vectors") }
    }

    package func read(_ name: String) throws(VectorError) -> JSONValue {
        do {
            return try JSONParser.parse(WholeFile("\(path)/\(name)").contents(upTo: .max))
        } catch {
            throw VectorError(description: "cannot read \(path)/\(name): \(error)")
        }
    }
}
