import LibC

extension WholeFile {
    /// Whether this is a regular file with content.
    var isFilled: Bool { Self.status(of: path).map { $0.st_size > 0 } ?? false }

    /// Returns whether another path leads to the same regular file, also through a link.
    func isSame(as other: String) -> Bool {
        guard let own = Self.status(of: path), let other = Self.status(of: other) else { return false }
        return (own.st_dev, own.st_ino) == (other.st_dev, other.st_ino)
    }

    private static func status(of path: String) -> stat? {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG ? status : nil
    }
}
