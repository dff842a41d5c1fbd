public import Synchronization

/// A value that several tasks use, one after the other.
@usableFromInline
package final class SharedValue<Value: Sendable>: Sendable {
    @usableFromInline let value: Mutex<Value>

    package init(_ value: Value) { self.value = Mutex(value) }

    // Inlining spares each call a lookup of generic metadata.
    @inlinable
    package func act<Result: Sendable>(_ body: (inout Value) -> Result) -> Result { value.withLock { body(&$0) } }
}
