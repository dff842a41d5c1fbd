package import NIOPosix

extension NIOThreadPool {
    /// Returns a running pool for long work, which would hold up the others in the shared pool.
    package static func oneThread() -> NIOThreadPool {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }
}
