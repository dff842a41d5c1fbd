#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// The reason why a call of the system failed, such as "No such file or directory".
package struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
    package let code: CInt

    package init(code: CInt) { self.code = code }

    package var description: String { strerror(code).map { String(cString: $0) } ?? "error \(code)" }

    package var isDiskFull: Bool { code == ENOSPC || code == EDQUOT }

    /// The reason why the last call on this thread failed.
    package static var last: SystemError { SystemError(code: errno) }
}

/// A small file that is read and written as a whole.
package struct WholeFile: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }

    /// Returns the first bytes of the file, at most `limit`.
    package func contents(upTo limit: Int) throws(SystemError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 1 << 16)
        while bytes.count < limit {
            let wanted = min(part.count, limit - bytes.count)
            let count = part.withUnsafeMutableBytes { read(descriptor, $0.baseAddress, wanted) }
            if count == 0 { break }
            if count > 0 {
                bytes += part[..<count]
            } else if errno != EINTR {
                throw .last
            }
        }
        return bytes
    }

    /// Whether the path names something else than a regular file, such as a pipe.
    package var isSpecial: Bool { status.map { $0.st_mode & S_IFMT != S_IFREG } ?? false }

    /// The time of the latest change, in seconds since 1970.
    package var modificationTime: Int? {
        #if canImport(Darwin)
            status?.st_mtimespec.tv_sec
        #else
            status?.st_mtim.tv_sec
        #endif
    }

    var status: stat? {
        var status = stat()
        return stat(path, &status) == 0 ? status : nil
    }

    /// Creates the missing folders of the path, for this user alone. A failure shows when the file is written.
    package func createFolders() {
        for slash in path.indices.dropFirst() where path[slash] == "/" { mkdir(String(path[..<slash]), 0o700) }
    }

    /// Creates the file for this user alone, unless it exists. A failure shows when the file is opened.
    package func createPrivately() {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        if descriptor >= 0 { close(descriptor) }
    }

    /// Replaces the content of the file, and returns when it is on disk. A crash leaves the old or the new content,
    /// never a mixture. Links and devices, such as `/dev/null`, are written in place.
    /// - Parameter mode: the permissions of a new file, before the process applies its umask.
    package func replace(with bytes: [UInt8], mode: mode_t = 0o666) throws(SystemError) {
        var status = stat()
        let exists = lstat(path, &status) == 0
        let isInPlace = exists && status.st_mode & S_IFMT != S_IFREG
        let draft = isInPlace ? path : "\(path).\(getpid()).new"
        // A replaced file keeps its permissions.
        let mode = exists && !isInPlace ? status.st_mode & 0o777 : mode
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .last }
        do throws(SystemError) {
            defer { close(descriptor) }
            try Self.writeAll(bytes, to: descriptor)
            // Devices and pipes cannot be synchronised.
            guard isInPlace || fsync(descriptor) == 0 else { throw .last }
            guard isInPlace || rename(draft, path) == 0 else { throw .last }
        } catch {
            if !isInPlace { unlink(draft) }
            throw error
        }
        if !isInPlace { saveFolder() }
    }

    /// Adds bytes to the end of an existing file, and returns when they are on disk.
    package func append(_ bytes: [UInt8]) throws(SystemError) {
        let descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        defer { close(descriptor) }
        try Self.writeAll(bytes, to: descriptor)
        guard fsync(descriptor) == 0 else { throw .last }
    }

    /// Removes the file if it exists, and returns when that is on disk.
    package func remove() throws(SystemError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw .last }
        saveFolder()
    }

    package var exists: Bool { status != nil }

    package static func writeAll(_ bytes: [UInt8], to descriptor: CInt) throws(SystemError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno != EINTR {
                throw .last
            }
        }
    }

    /// Writes the directory to disk. Otherwise a crash could undo a renaming or a removal.
    package func saveFolder() {
        let folder = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        let place = open(folder, O_RDONLY | O_CLOEXEC)
        guard place >= 0 else { return }
        _ = fsync(place)
        close(place)
    }
}

/// Returns the value of an environment variable; nil if it is not set.
package func environmentVariable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

package let temporaryFolder = environmentVariable("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
