#if THREAD_SANITIZER
    import NIOConcurrencyHelpers

    /// Replaces the mutex of `Synchronization` in this module and its tests under the thread sanitizer (`make sanitize`). On Linux,
    /// the sanitizer does not recognise that mutex and reports false races.
    final class Mutex<Value: ~Copyable>: @unchecked Sendable {
        // Safe: the value is only accessed under the lock.
        private var value: Value
        private let lock = NIOLock()

        init(_ value: consuming sending Value) { self.value = value }

        func withLock<Result: ~Copyable, Failure: Error>(
            _ body: (inout Value) throws(Failure) -> Result
        ) throws(Failure) -> Result {
            lock.lock()
            defer { lock.unlock() }
            return try body(&value)
        }
    }
#endif
