import BINCapture
import BINWire
import Foundation
import Testing

/// Frames with their times, from which tests make capture files.
struct Traffic {
    var frames: [(milliseconds: Int64, bytes: [UInt8])] = []

    /// Adds a segment. Each gets its own IP identification.
    mutating func add(
        _ payload: [UInt8] = [], at milliseconds: Int64, sequence: UInt32 = 1000, acknowledging: UInt32 = 0,
        flags: UInt8 = 0x18, from source: IPEndpoint = Sample.alice, to destination: IPEndpoint = Sample.bob
    ) {
        var bytes: [UInt8] = []
        IPFrame.appendTCP(
            payload.span.bytes, IPFrame.TCPFields(sequence: sequence, acknowledgement: acknowledging, flags: flags),
            from: source, to: destination, identification: UInt16(frames.count + 1), to: &bytes)
        frames.append((milliseconds, bytes))
    }

    /// Adds an acknowledgement from Bob to Alice.
    mutating func acknowledge(_ sequence: UInt32, at milliseconds: Int64) {
        add(at: milliseconds, acknowledging: sequence, flags: 0x10, from: Sample.bob, to: Sample.alice)
    }

    /// Adds a SYN and its refusal.
    mutating func refuse(_ client: IPAddress, _ server: IPEndpoint, at milliseconds: Int64) {
        let client = IPEndpoint(client, port: 41_000 + UInt16(frames.count))
        add(at: milliseconds, flags: 0x02, from: client, to: server)
        add(at: milliseconds, sequence: 0, acknowledging: 1001, flags: 0x14, from: server, to: client)
    }

    func shifted(by milliseconds: Int64) -> Traffic {
        Traffic(frames: frames.map { ($0.milliseconds + milliseconds, $0.bytes) })
    }

    /// The frames as a pcap file, sorted by time.
    var file: [UInt8] {
        var options = CaptureFileWriter.Options()
        options.linkType = .rawIP
        var writer = CaptureFileWriter(options)
        for (time, bytes) in frames.sorted(by: { $0.milliseconds < $1.milliseconds }) {
            writer.append(
                frame: bytes.span.bytes, originalLength: bytes.count,
                at: CaptureTime(nanosecondsSinceEpoch: time * 1_000_000))
        }
        return writer.takeBytes()
    }
}

/// A sink that writes one line for each call, with its time in milliseconds.
struct Journal: PacketSink {
    var lines: [String] = []

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        note("packet \(header.type)", origin)
    }

    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        if case .gap(let bytes) = notice { note("gap \(bytes) from \(origin.source.port)", origin) }
    }

    mutating func ended(from origin: PacketOrigin) { note("ended", origin) }

    mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        note("\(event) \(event == .refused ? origin.source.port : origin.destination.port)", origin)
    }

    private mutating func note(_ text: String, _ origin: PacketOrigin) {
        lines.append("\(origin.time.nanosecondsSinceEpoch / 1_000_000) \(text)")
    }
}

/// Writes files named 0, 1, … to a new folder, and passes their paths to `body`.
func withFiles<Result>(_ contents: [[UInt8]], _ body: ([String]) throws -> Result) throws -> Result {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let files = contents.indices.map { folder.appendingPathComponent("\($0)") }
    for (file, content) in zip(files, contents) { try Data(content).write(to: file) }
    return try body(files.map(\.path))
}

/// Returns what a sink receives from a capture of these files.
func journal(_ contents: [[UInt8]], warn: @escaping @Sendable (String) -> Void = { _ in }) throws -> [String] {
    try withFiles(contents) { paths in
        var journal = Journal()
        try CaptureSet(paths, warn: warn).read(into: &journal)
        return journal.lines
    }
}

/// Returns the output of a program that reads `input`.
func output(of command: [String], _ input: [UInt8]) throws -> [UInt8] {
    try withFiles([input, []]) { paths in
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = command
        process.standardInput = FileHandle(forReadingAtPath: paths[0])
        process.standardOutput = FileHandle(forWritingAtPath: paths[1])
        process.standardError = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(command)")
        return [UInt8](try Data(contentsOf: URL(fileURLWithPath: paths[1])))
    }
}
