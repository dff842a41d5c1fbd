extension PacketAssembler {
    /// Reads a capture file to its end and passes its packets to `sink`.
    /// - Parameters:
    ///   - path: a pcap or pcapng file, which may be compressed with gzip, xz, zstd or bzip2; `-` is standard input.
    ///   - ports: if not nil, only packets from or to one of these ports are read.
    ///   - progress: called after each frame with the bytes read and, if known, the file size. Return false to stop.
    ///   - beforeReading: called before each read from the file, which may block if it is a pipe.
    @discardableResult
    public static func read(
        _ path: String, ports: Set<UInt16>? = nil, into sink: inout some PacketSink,
        progress: (_ bytes: UInt64, _ total: UInt64?) -> Bool = { _, _ in true }, beforeReading: () -> Void = {}
    ) throws(CaptureError) -> CaptureCounters {
        var reader = try CaptureFileReader(decompressing: ByteInput(path: path))
        var assembler = PacketAssembler(ports: ports)
        try assembler.receive(contentsOf: &reader, into: &sink, progress: progress, beforeReading: beforeReading)
        return assembler.counters
    }

    /// Reads a capture to its end, or until `progress` returns false. Throws an error if the capture is damaged. `sink`
    /// still receives all packets before the damage.
    public mutating func receive(
        contentsOf reader: inout CaptureFileReader, into sink: inout some PacketSink,
        progress: (_ bytes: UInt64, _ total: UInt64?) -> Bool = { _, _ in true }, beforeReading: () -> Void = {}
    ) throws(CaptureError) {
        defer { finish(into: &sink) }
        while let frame = try reader.next(beforeReading: beforeReading) {
            receive(frame, of: reader, at: frame.time, into: &sink)
            guard progress(reader.inputOffset, reader.totalBytes) else { break }
        }
    }

    /// Processes the latest frame of a reader.
    mutating func receive(
        _ frame: CapturedFrame, of reader: borrowing CaptureFileReader, at time: CaptureTime,
        into sink: inout some PacketSink
    ) {
        // The next frame of a pipe may take long.
        looksAhead = reader.totalBytes != nil
        receive(
            frame: reader.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength, at: time,
            into: &sink)
    }
}
