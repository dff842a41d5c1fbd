import BINWire
package import LibC

/// Something that only one process can have. It is free again when the value is released, or the process ends.
package final class ProcessLock: Sendable {
    private let descriptor: CInt

    /// Locks a folder. This needs neither room nor the right to write. Returns nil if another process has the lock.
    package init?(folder: String) throws(SystemError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        // A file system without locks must not keep the folder from being used.
        if flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
            close(descriptor)
            return nil
        }
        self.descriptor = descriptor
    }

    /// Locks a name among the processes that share the ports of this one. Returns nil if another process has the lock.
    ///
    /// The lock is a Unix socket in the abstract namespace of Linux, on which nothing listens.
    package init?(name: String) throws(SystemError) {
        let descriptor = socket(AF_UNIX, CInt(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard descriptor >= 0 else { throw .last }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        // Safe: the text has at most 30 bytes, and the field 108. Both calls read only `address`.
        let path = "\0opensips-bin/" + String(FNVHash(name.utf8).value, radix: 16)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + path.utf8.count)
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, length) }
        }
        guard result == 0 else {
            let error = SystemError.last
            close(descriptor)
            if error.code == EADDRINUSE { return nil }
            throw error
        }
        self.descriptor = descriptor
    }

    deinit {
        // A child process that is just starting may still have a copy of the descriptor.
        _ = flock(descriptor, LOCK_UN)
        close(descriptor)
    }
}
