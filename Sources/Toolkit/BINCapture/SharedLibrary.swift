import LibC

/// A library that is loaded at run time, so that building and most commands do not need it. It is never unloaded.
@safe struct SharedLibrary {
    struct Missing: Error {
        /// The Debian package with the library.
        let package: String
    }

    private let handle: UnsafeMutableRawPointer
    private let package: String

    /// Loads the first of `names` that exists.
    init(_ names: [String], package: String) throws(Missing) {
        for name in names {
            guard let handle = unsafe dlopen(name, RTLD_NOW | RTLD_LOCAL) else { continue }
            unsafe self.handle = handle
            self.package = package
            return
        }
        throw Missing(package: package)
    }

    /// Returns a function. The caller must name the type that the header of the library declares.
    @unsafe func function<Function>(_ name: String) throws(Missing) -> Function {
        guard let address = unsafe dlsym(handle, name) else { throw Missing(package: package) }
        return unsafe unsafeBitCast(address, to: Function.self)
    }
}
