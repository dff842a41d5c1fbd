import BINTransport
import CMalloc
import Scheduling

/// Makes the allocator give freed memory back to the system, for a process that runs for good beside a server.
///
/// By default, glibc has up to eight heaps per processor, and each keeps the large blocks that were freed in it. Call this before
/// the work begins.
func keepHeapSmall() {
    #if canImport(Glibc)
        mallopt(M_ARENA_MAX, 2)
        // Stating the default keeps glibc from raising it.
        mallopt(M_MMAP_THRESHOLD, 128 << 10)
    #endif
}

/// Gives the free pages inside the heaps back to the system, until the task is cancelled. A sync leaves many of them.
func trimHeap() async {
    #if canImport(Glibc)
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            BufferPool.drain()
            _ = await BlockingWork.run { _ in malloc_trim(0) }
        }
    #endif
}
