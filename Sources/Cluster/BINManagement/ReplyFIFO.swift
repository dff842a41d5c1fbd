import LibC

/// A FIFO to which a server writes one answer.
struct ReplyFIFO {
    let folder: String
    let descriptor: CInt
    private let path: String

    /// Creates and opens the FIFO; nil if the folder does not allow it.
    /// - Parameter writer: the user of the server.
    init?(in folder: String, named name: String, writer: uid_t) {
        self.folder = folder
        path = "\(folder)/\(name)"
        guard mkfifo(path, 0o600) == 0 else { return nil }
        descriptor = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
        var status = stat()
        // The folder may belong to another user, so the rights change only after a check of the open file.
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFIFO, status.st_nlink == 1 else {
            remove()
            return nil
        }
        // Only root can give a file away. Other users let everybody write, and the id in the answer proves its sender.
        if fchown(descriptor, writer, gid_t.max) != 0 { fchmod(descriptor, 0o622) }
    }

    func remove() {
        unlink(path)
        if descriptor >= 0 { close(descriptor) }
    }

    /// Leaves the rest of an answer to `cat`, which can outlive this process.
    ///
    /// A server never frees an answer that it could not write (MI-4). If it has not opened this FIFO, `cat` ends at once.
    func discardRest() {
        unlink(path)
        _ = fcntl(descriptor, F_SETFL, 0)
        #if canImport(Darwin)
            var actions: posix_spawn_file_actions_t?
        #else
            var actions = posix_spawn_file_actions_t()
        #endif
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, descriptor, 0)
        // A parent may wait until the pipes that it gave to this process are closed.
        for other in CInt(3)..<1024 where fcntl(other, F_GETFD) == 0 {
            posix_spawn_file_actions_addclose(&actions, other)
        }
        let words: [String] = ["sh", "-c", "trap '' HUP TERM; exec 3<&0; cat <&3 >/dev/null 2>&1 &"]
        // Both lists end with nil, and their texts live until the call returns.
        let arguments = words.map { strdup($0) } + [nil]
        defer { for argument in arguments { free(argument) } }
        var shell: pid_t = 0
        if posix_spawn(&shell, "/bin/sh", &actions, nil, arguments, [nil]) == 0 { waitpid(shell, nil, 0) }
    }
}
