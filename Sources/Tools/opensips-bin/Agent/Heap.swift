import CMalloc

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
