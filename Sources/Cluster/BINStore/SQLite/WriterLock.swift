#if SQLite
    import LibC
    import SQLiteFile

    /// The right to be the one mirror or console that writes a file. It ends with the value, or with the process.
    ///
    /// The lock is on the write-ahead log, which exists as long as a connection is open. SQLite locks only the other two
    /// files, and closing a descriptor of these would release its locks.
    final class WriterLock: Sendable {
        private let descriptor: CInt

        /// Returns nil for a database in memory.
        /// - Parameters:
        ///   - file: a file in WAL mode, which stays open as long as the lock is held.
        ///   - rival: the kind of program that may hold the lock, for the error message.
        init?(_ file: SQLiteFile, against rival: String) throws {
            // The first read creates the log.
            let path = try file.read { database in
                _ = try database.hasRow("SELECT 1 FROM sqlite_master")
                return database.logPath
            }
            guard let path else { return nil }
            let descriptor = open(path, O_RDWR | O_CLOEXEC)
            guard descriptor >= 0 else { throw StoreFailure("cannot lock it: \(SystemError.last)") }
            guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
                let error = SystemError.last
                close(descriptor)
                throw StoreFailure(
                    error.code == EWOULDBLOCK
                        ? "another \(rival) writes it; stop that one, or name another file" : "cannot lock it: \(error)"
                )
            }
            self.descriptor = descriptor
        }

        deinit {
            // A child process that is just starting may still have a copy of the descriptor.
            _ = flock(descriptor, LOCK_UN)
            close(descriptor)
        }
    }
#endif
