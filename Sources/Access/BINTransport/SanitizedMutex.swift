#if THREAD_SANITIZER
    import NIOConcurrencyHelpers

    /// Replaces the mutex of `Synchronization` in this module under the thread sanitizer (`make sanitize`). On Linux,
    /// the sanitizer does not recognise that mutex and reports false races.
    struct Mutex<Value>: @unchecked Sendable {
        // Safe: the value is only accessed under the lock.
        private let box: NIOLockedValueBox<Value>

        init(_ value: sending Value) { box = NIOLockedValueBox(value) }

        func withLock<Result>(_ body: (inout Value) throws -> Result) rethrows -> Result {
            try box.withLockedValue(body)
        }
    }
#endif
