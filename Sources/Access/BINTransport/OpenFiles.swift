package import LibC

/// The limit on open files of this process.
package enum OpenFiles {
    #if canImport(Darwin) || canImport(Musl)
        package static let resource = RLIMIT_NOFILE
    #else
        package static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #endif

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
