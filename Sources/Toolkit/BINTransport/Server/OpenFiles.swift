package import LibC

/// The limit on open files of this process.
package enum OpenFiles {
    #if canImport(Darwin) || canImport(Musl)
        package static let resource = RLIMIT_NOFILE
    #else
        package static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #endif

    /// The number of descriptors that listeners leave to the rest of the process. On Linux, Dispatch opens files in `/proc`
    /// once a second to watch its threads, and ends the process if that fails.
    private static let reserve = 32

    /// Returns whether all descriptors but the reserve are in use. The system always assigns the lowest free number.
    /// - Parameter descriptor: any open one.
    static func hasOnlyReserve(probing descriptor: CInt) -> Bool {
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return false }
        let next = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
        guard next >= 0 else { return errno == EMFILE }
        close(next)
        let count = Int(clamping: limit.rlim_cur)
        return Int(next) >= count - min(reserve, count / 4)
    }

    /// Raises the limit to `count`, or as far as the system allows.
    /// - Returns: The new limit.
    @discardableResult
    package static func allow(_ count: Int) -> Int {
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return 0 }
        limit.rlim_cur = max(limit.rlim_cur, min(limit.rlim_max, rlim_t(count)))
        guard setrlimit(resource, &limit) == 0 else { return 0 }
        return Int(clamping: limit.rlim_cur)
    }
}
