/// The files of the package, for tests that read them.
package enum Repository {
    private static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")

    /// Returns the absolute path of a file or folder, such as `Tests/Corpus`.
    package static func path(_ relative: String) -> String { "\(root)/\(relative)" }
}
