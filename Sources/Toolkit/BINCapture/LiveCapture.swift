import LibC

// libpcap is loaded at run time, because only live captures need it. The signatures come from pcap.h.

@safe private struct PCAPLibrary {
    typealias Handle = OpaquePointer
    typealias Setter = @convention(c) (Handle, CInt) -> CInt
    let create: @convention(c) (UnsafePointer<CChar>, UnsafeMutablePointer<CChar>) -> Handle?
    let setSnapLength: Setter
    let setTimeout: Setter
    let setBufferSize: Setter
    let activate: @convention(c) (Handle) -> CInt
    let statusText: @convention(c) (CInt) -> UnsafePointer<CChar>?
    let setNonBlocking: @convention(c) (Handle, CInt, UnsafeMutablePointer<CChar>) -> CInt
    let descriptor: @convention(c) (Handle) -> CInt
    let dataLink: @convention(c) (Handle) -> CInt
    let compile: @convention(c) (Handle, UnsafeMutableRawPointer, UnsafePointer<CChar>, CInt, UInt32) -> CInt
    let setFilter: @convention(c) (Handle, UnsafeMutableRawPointer) -> CInt
    let freeCode: @convention(c) (UnsafeMutableRawPointer) -> Void
    let next:
        @convention(c) (
            Handle, UnsafeMutablePointer<UnsafeRawPointer?>, UnsafeMutablePointer<UnsafeRawPointer?>
        ) -> CInt
    let statistics: @convention(c) (Handle, UnsafeMutableRawPointer) -> CInt
    let errorText: @convention(c) (Handle) -> UnsafePointer<CChar>?
    let close: @convention(c) (Handle) -> Void

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary(
            ["libpcap.so.1", "libpcap.so.0.8", "libpcap.so", "libpcap.dylib", "libpcap.A.dylib"], package: "libpcap0.8")
        // Each address is cast to the function type that pcap.h declares for its name.
        unsafe create = try library.function("pcap_create")
        unsafe setSnapLength = try library.function("pcap_set_snaplen")
        unsafe setTimeout = try library.function("pcap_set_timeout")
        unsafe setBufferSize = try library.function("pcap_set_buffer_size")
        unsafe activate = try library.function("pcap_activate")
        unsafe statusText = try library.function("pcap_statustostr")
        unsafe setNonBlocking = try library.function("pcap_setnonblock")
        unsafe descriptor = try library.function("pcap_get_selectable_fd")
        unsafe dataLink = try library.function("pcap_datalink")
        unsafe compile = try library.function("pcap_compile")
        unsafe setFilter = try library.function("pcap_setfilter")
        unsafe freeCode = try library.function("pcap_freecode")
        unsafe next = try library.function("pcap_next_ex")
        unsafe statistics = try library.function("pcap_stats")
        unsafe errorText = try library.function("pcap_geterr")
        unsafe close = try library.function("pcap_close")
    }
}

/// Captures frames from a network interface with libpcap. On Linux this needs root or `CAP_NET_RAW`.
@safe public struct LiveCapture: ~Copyable {
    public let interface: String
    public let linkType: LinkType

    private let library: PCAPLibrary
    private let handle: OpaquePointer
    /// The bytes of the last frame, owned by libpcap.
    private var latest: UnsafeRawBufferPointer

    /// The maximum number of captured bytes per frame; loopback frames have up to 64 KiB.
    private static let snapLength: CInt = 262_144
    /// The size of the system's buffer in bytes. On Linux, each tenth of a second with traffic takes a block of the snap
    /// length, however few frames it has. So this covers a pause of six seconds, and libpcap's default less than one.
    private static let bufferSize: CInt = 16 << 20
    /// The size of libpcap's error texts in bytes (`PCAP_ERRBUF_SIZE`).
    private static let errorTextSize = 256

    /// - Parameters:
    ///   - interface: the name of an interface. On Linux, `any` captures on all interfaces.
    ///   - filter: an expression in the syntax of tcpdump, such as `tcp port 5555`. If empty, all frames are captured.
    public init(interface: String, filter: String = "") throws(CaptureError) {
        guard let library = try? PCAPLibrary() else { throw .libpcapMissing }
        var text = [CChar](repeating: 0, count: LiveCapture.errorTextSize)
        // libpcap writes a text of at most PCAP_ERRBUF_SIZE bytes, with a final zero.
        guard let handle = unsafe library.create(interface, &text) else {
            throw .liveCapture(interface: interface, reason: LiveCapture.string(text))
        }
        // These setters can fail only on an active handle.
        _ = unsafe library.setSnapLength(handle, LiveCapture.snapLength)
        _ = unsafe library.setTimeout(handle, 100)
        _ = unsafe library.setBufferSize(handle, LiveCapture.bufferSize)
        if case let status = unsafe library.activate(handle), status < 0 {
            // The text of a status is a constant of libpcap. Status -1 is the generic error, whose text names no cause.
            let cause = status == -1 ? nil : unsafe library.statusText(status).map { unsafe String(cString: $0) }
            let detail = unsafe LiveCapture.errorText(library, handle)
            unsafe library.close(handle)
            throw .liveCapture(
                interface: interface, reason: cause.map { detail.isEmpty ? $0 : "\($0) (\(detail))" } ?? detail)
        }
        // The capture is non-blocking, because the timeout of libpcap may never expire on a silent interface.
        guard unsafe library.setNonBlocking(handle, 1, &text) == 0 else {
            unsafe library.close(handle)
            throw .liveCapture(interface: interface, reason: LiveCapture.string(text))
        }
        if !filter.isEmpty {
            // `struct bpf_program` is a number and a pointer, which fit into 16 bytes on every platform.
            let isSet = unsafe withUnsafeTemporaryAllocation(byteCount: 16, alignment: 8) { program in
                guard let address = program.baseAddress else { return false }
                guard unsafe library.compile(handle, address, filter, 1, UInt32.max) == 0 else { return false }
                defer { unsafe library.freeCode(address) }
                return unsafe library.setFilter(handle, address) == 0
            }
            guard isSet else {
                let reason = unsafe LiveCapture.errorText(library, handle)
                unsafe library.close(handle)
                throw .liveCapture(interface: interface, reason: reason)
            }
        }
        self.interface = interface
        self.library = library
        unsafe self.handle = handle
        // The link type of raw IP (DLT_RAW) differs between systems. `LinkLayer` accepts every variant.
        self.linkType = LinkType(rawValue: UInt32(bitPattern: unsafe library.dataLink(handle)))
        unsafe self.latest = UnsafeRawBufferPointer(start: nil, count: 0)
    }

    /// Returns the filter for all traffic of some ports, and for the attempts to connect to any port.
    package static func filter(forAttemptsAnd ports: [UInt16]) -> String {
        // In libpcap, `tcp[…]` matches only IPv4. In IPv6, the TCP flags are byte 53.
        let attempts = ["tcp[tcpflags] & (tcp-syn|tcp-rst) != 0", "(ip6[6] = 6 and ip6[53] & (tcp-syn|tcp-rst) != 0)"]
        return (ports.map { "port \($0)" } + attempts).joined(separator: " or ")
    }

    deinit {
        unsafe library.close(handle)
    }

    /// Returns the next frame, or nil after `timeoutMilliseconds` (0 to 60,000) or a signal.
    public mutating func next(timeoutMilliseconds: Int) throws(CaptureError) -> CapturedFrame? {
        if let frame = try read() { return frame }
        var waiting = pollfd(fd: unsafe library.descriptor(handle), events: Int16(POLLIN), revents: 0)
        // Safe: `poll` gets a single structure and the count 1.
        guard unsafe poll(&waiting, 1, CInt(Swift.min(Swift.max(timeoutMilliseconds, 0), 60_000))) > 0 else {
            return nil
        }
        return try read()
    }

    /// Returns the bytes of `frame`, which must be the latest one.
    @_lifetime(borrow self)
    public borrowing func bytes(of frame: CapturedFrame) -> RawSpan {
        // libpcap keeps the bytes until the next read, which is impossible while the span borrows this capture.
        unsafe _overrideLifetime(unsafe RawSpan(_unsafeBytes: latest), borrowing: self)
    }

    /// The number of frames that the system dropped because they were not read in time; nil if unknown.
    public var droppedFrames: UInt32? {
        // `struct pcap_stat` begins with the numbers of received and dropped frames. Its size depends on the system.
        var numbers: InlineArray<16, UInt32> = InlineArray(repeating: 0)
        let isKnown = unsafe withUnsafeMutableBytes(of: &numbers) { bytes in
            guard let address = bytes.baseAddress else { return false }
            return unsafe library.statistics(handle, address) == 0
        }
        return isKnown ? numbers[1] : nil
    }

    private mutating func read() throws(CaptureError) -> CapturedFrame? {
        var header: UnsafeRawPointer?
        var data: UnsafeRawPointer?
        switch unsafe library.next(handle, &header, &data) {
        case 1: break
        case 0: return nil
        default:
            throw .liveCapture(interface: interface, reason: unsafe LiveCapture.errorText(library, handle))
        }
        guard let header = unsafe header, let data = unsafe data else { return nil }
        // `struct pcap_pkthdr`: a timeval, then the captured and the original length as 32-bit numbers.
        let stamp = unsafe header.loadUnaligned(as: timeval.self)
        let lengths = MemoryLayout<timeval>.size
        let captured = Int(unsafe header.loadUnaligned(fromByteOffset: lengths, as: UInt32.self))
        let original = Int(unsafe header.loadUnaligned(fromByteOffset: lengths + 4, as: UInt32.self))
        unsafe latest = UnsafeRawBufferPointer(start: data, count: captured)
        let time = Int64(stamp.tv_sec) &* 1_000_000_000 &+ Int64(stamp.tv_usec) &* 1000
        return CapturedFrame(
            time: CaptureTime(nanosecondsSinceEpoch: time), linkType: linkType, originalLength: original,
            capturedLength: captured, position: 0)
    }

    private static func errorText(_ library: PCAPLibrary, _ handle: OpaquePointer) -> String {
        // The error text is valid as long as the handle.
        guard let text = unsafe library.errorText(handle) else { return "unknown error" }
        return unsafe String(cString: text)
    }

    private static func string(_ text: [CChar]) -> String {
        String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
