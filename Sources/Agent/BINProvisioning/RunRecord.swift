import BINFormats
import ManagementProtocol

/// The arguments and the files of settings with which a service runs.
///
/// Fencing reads them here, because the originals may have been changed or damaged since the start.
package struct RunRecord: Equatable, Sendable {
    package var arguments: [String]
    private var files: [String: [UInt8]] = [:]

    private static let version: Int32 = 1

    package init(arguments: [String] = []) { self.arguments = arguments }

    /// Returns a file with the content that it had when this record first read it.
    package mutating func file(at path: String) -> ProvisioningFile {
        guard let contents = files[path] ?? (try? ProvisioningFile(path: path).contents()) else {
            return ProvisioningFile(path: path)
        }
        files[path] = contents
        return ProvisioningFile(path: path, contents: contents)
    }

    /// Takes a content in the place of a file that this process may not read.
    package mutating func adopt(_ contents: [UInt8], as path: String) { files[path] = contents }

    package var bytes: [UInt8] {
        let object: JSONValue = [
            "version": .of(Self.version), "arguments": .array(arguments.map { .string($0) }),
            "files": .object(files.sorted { $0.key < $1.key }.map { ($0, .of(bytes: $1)) }),
        ]
        return Array((object.text + "\n").utf8)
    }

    /// Returns nil if the bytes are damaged, or of a later version.
    package init?(bytes: [UInt8]) {
        guard let object = try? JSONParser.parse(bytes), object["version"]?.int32 == Self.version,
            let arguments = object["arguments"]?.array, case .object(let members)? = object["files"]
        else { return nil }
        self.arguments = arguments.compactMap(\.string)
        for (path, value) in members { files[path] = value.bytes }
    }
}
