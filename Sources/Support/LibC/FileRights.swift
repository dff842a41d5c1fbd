#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// A user of this machine, whose rights to files follow from their owners and modes.
package struct LocalUser: Sendable {
    private let id: uid_t?
    private let groups: Set<gid_t>

    /// A user who owns nothing, and is in no group.
    package static let anyone = LocalUser(id: nil, groups: [])

    private init(id: uid_t?, groups: Set<gid_t>) { (self.id, self.groups) = (id, groups) }

    /// Looks up the groups of a user, which may block.
    package init(_ id: uid_t) {
        var (entry, found) = (passwd(), UnsafeMutablePointer<passwd>?.none)
        var texts = [CChar](repeating: 0, count: 16 << 10)
        var groups = [gid_t](repeating: 0, count: 1024)
        var count = CInt(groups.count)
        // Safe: the name in `entry` points into `texts`, and is used only inside this closure.
        let isKnown = texts.withUnsafeMutableBufferPointer { texts in
            guard let start = texts.baseAddress, getpwuid_r(id, &entry, start, texts.count, &found) == 0, found != nil
            else { return false }
            return getgrouplist(entry.pw_name, entry.pw_gid, &groups, &count) >= 0
        }
        self.init(id: id, groups: isKnown ? Set(groups.prefix(Int(count))) : [])
    }

    /// Returns whether a user can read the memory of this process anyway.
    package static func isPrivileged(_ user: uid_t) -> Bool { user == 0 || user == geteuid() }

    package func mayRead(_ path: String) -> Bool { has(S_IROTH, at: path) }

    package func mayWrite(_ path: String) -> Bool { has(S_IWOTH, at: path) }

    private func has(_ right: mode_t, at path: String) -> Bool {
        guard let resolved = realpath(path, nil) else { return false }
        defer { free(resolved) }
        let path = String(cString: resolved)
        let folders = path.indices.filter { path[$0] == "/" }.map { String(path[...$0]) }
        return folders.allSatisfy { rights(to: $0) & S_IXOTH != 0 } && rights(to: path) & right != 0
    }

    /// Returns the three bits of a file's mode that apply to this user.
    private func rights(to path: String) -> mode_t {
        var status = stat()
        guard stat(path, &status) == 0 else { return 0 }
        let shift: mode_t = status.st_uid == id ? 6 : groups.contains(status.st_gid) ? 3 : 0
        return status.st_mode >> shift & 7
    }
}

/// A file with a key or a password that all users of the machine can read.
package struct ExposedSecret: Error, CustomStringConvertible {
    package let description: String

    /// - Parameter secret: a phrase such as "the key".
    package init(_ secret: String, in path: String) {
        description =
            "all users can read \(secret) in \(path): run 'chmod o= \(path)', "
            + "and replace the secret if other people use this machine"
    }
}

extension WholeFile {
    /// Whether the mode of a regular file lets all users read it.
    package var isPublic: Bool { !isSpecial && status.map { $0.st_mode & S_IROTH != 0 } == true }

    /// Throws an error if all users can read the file. If only a folder keeps them out, the file is closed to them, too,
    /// because its mode would go along with a copy.
    /// - Parameter secret: a phrase such as "the key".
    package func requirePrivate(_ secret: String) throws(ExposedSecret) {
        guard isPublic, let mode = status?.st_mode else { return }
        guard !LocalUser.anyone.mayRead(path) else { throw ExposedSecret(secret, in: path) }
        chmod(path, mode & 0o770)
    }
}
