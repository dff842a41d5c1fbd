public import NIOCore
import Synchronization

/// Large buffers that are used again, for all connections of the process.
///
/// New memory costs more than copying packets into it: the C library gives freed buffers back to the system, which must
/// clear each page before the next use.
package final class BufferPool: Sendable {
    /// Buffers for received packets. With 64 KiB, a fast sender would cause four times as many wake-ups.
    static let received = BufferPool(bufferSize: 1 << 18, capacity: 16)
    /// Buffers for packets to send. With larger ones, the bytes would leave the processor's cache before they are sent.
    static let sent = BufferPool(bufferSize: 1 << 16, capacity: 32)

    let bufferSize: Int
    /// The maximum number of unused buffers.
    private let capacity: Int
    private let buffers = Mutex<[ByteBuffer]>([])

    private init(bufferSize: Int, capacity: Int) {
        self.bufferSize = bufferSize
        self.capacity = capacity
    }

    /// Frees the unused buffers. A process that runs for good needs them only during a burst, such as a sync.
    package static func drain() { for pool in [received, sent] { pool.buffers.withLock { $0 = [] } } }

    func take() -> ByteBuffer {
        buffers.withLock { $0.popLast() } ?? ByteBufferAllocator().buffer(capacity: bufferSize)
    }

    /// Takes a buffer back, unless it has another size or is still in use elsewhere.
    func put(_ buffer: inout ByteBuffer) {
        var own = ByteBuffer()
        swap(&own, &buffer)
        guard own.storageCapacity == bufferSize, own.modifyIfUniquelyOwned({ $0.clear() }) != nil else { return }
        buffers.withLock { [own] in if $0.count < capacity { $0.append(own) } }
    }
}

extension ByteBuffer {
    /// An exact copy if the bytes use less than half of the memory, so that unread batches do not keep large buffers.
    /// Copying many bytes would cost more than that memory.
    var compacted: ByteBuffer {
        guard readableBytes < min(storageCapacity / 2, 49152) else { return self }
        var exact = ByteBufferAllocator().buffer(capacity: readableBytes)
        exact.writeImmutableBuffer(self)
        return exact
    }
}

/// Reads into buffers of ``BufferPool/received`` when much arrives, otherwise into small buffers.
struct PooledReadAllocator: RecvByteBufferAllocator {
    private var sizes = AdaptiveRecvByteBufferAllocator(
        minimum: 1024, initial: 8192, maximum: BufferPool.received.bufferSize)

    func buffer(allocator: ByteBufferAllocator) -> ByteBuffer {
        sizes.nextBufferSize() == BufferPool.received.bufferSize
            ? BufferPool.received.take() : sizes.buffer(allocator: allocator)
    }

    func nextBufferSize() -> Int? { sizes.nextBufferSize() }

    mutating func record(actualReadBytes: Int) -> Bool { sizes.record(actualReadBytes: actualReadBytes) }
}

/// Owns the buffer of a batch, and returns it to its pool after the batch is read.
@usableFromInline
final class PooledBuffer: Sendable {
    // Safe: only `deinit` changes it. Without the attribute, Swift would check each access at run time.
    @exclusivity(unchecked) @usableFromInline
    nonisolated(unsafe) private(set) var bytes: ByteBuffer

    init(_ bytes: ByteBuffer) { self.bytes = bytes }

    deinit { BufferPool.received.put(&bytes) }
}
