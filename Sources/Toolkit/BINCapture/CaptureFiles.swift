/// One pass over a ``CaptureSet``. Frames come in the order of time, and TCP streams continue from file to file.
package struct CaptureFiles: ~Copyable, Sendable {
    /// A file that is being read. Only its one ``CaptureFiles`` uses it.
    private final class OpenFile: @unchecked Sendable {
        let file: CaptureSet.File
        /// The position of the file in its set, which decides between frames of the same time.
        let rank: Int
        var reader: CaptureFileReader
        var frame: CapturedFrame?
        /// The corrected time of ``frame``.
        var time = CaptureTime(nanosecondsSinceEpoch: .min)
        /// The assembler of a file that stands alone.
        var assembler: PacketAssembler?

        init(_ file: CaptureSet.File, rank: Int) throws(CaptureError) {
            self.file = file
            self.rank = rank
            reader = try file.open()
        }

        /// Lends the reader. Passing the property of a class would copy it.
        @inline(__always)
        func withReader(_ body: (inout CaptureFileReader) -> Void) { body(&reader) }

        /// The share of ``CaptureFiles/capacity`` that the buffers of the file take.
        var weight: Int { reader.compression == nil || reader.compression == .gzip ? 1 : 16 }
    }

    /// The maximum number of files that cover the same time. It limits the memory.
    private static let capacity = 2048

    /// The name of the files in messages.
    package let name: String
    /// The size of all files; nil for a pipe.
    package let totalBytes: UInt64?
    package private(set) var bytesRead: UInt64 = 0

    private let set: CaptureSet
    private let ports: Set<UInt16>?
    private var assembler: PacketAssembler
    /// The index in the set of the next file to open. A file is opened only when its time has come.
    private var nextFile = 0
    /// The files with a frame that waits, the earliest last.
    private var waiting: [OpenFile] = []
    /// The file whose next frame must be read. That happens late, because a pipe may block.
    private var current: OpenFile?
    private var weight = 0
    /// The frames and packets of finished files that stand alone.
    private var others: (frames: UInt64, packets: UInt64) = (0, 0)

    /// - Parameter ports: if not nil, only packets from or to one of these ports are read.
    package init(_ set: CaptureSet, ports: Set<UInt16>? = nil) { self.init(set, ports: ports, services: nil) }

    /// Unlike a bare ``PacketAssembler``, these files leave out the connection events of other services.
    package init(filtering set: CaptureSet) { self.init(set, ports: nil, services: set.services) }

    private init(_ set: CaptureSet, ports: Set<UInt16>?, services: ServiceFilter?) {
        self.set = set
        self.ports = ports
        name = set.name
        totalBytes = set.files.count == 1 ? set.files[0].size : set.files.reduce(0) { $0 &+ ($1.size ?? 0) }
        var assembler = PacketAssembler(ports: ports)
        assembler.joinsFiles = set.files.count > 1
        assembler.services = services
        self.assembler = assembler
    }

    /// The number of frames that were read.
    package var frames: UInt64 { assembler.counters.frames + others.frames }

    /// The number of packets that were found, including refused ones.
    package var packets: UInt64 { assembler.counters.packets + assembler.counters.refused + others.packets }

    /// Reads one more frame. Returns false after the last one. After a failure, the next call continues with the other files.
    /// - Parameter beforeReading: called before each read from a file, which may block if it is a pipe.
    package mutating func readFrame(
        into sink: inout some PacketSink, beforeReading: () -> Void = {}
    ) throws(CaptureSet.Failure) -> Bool {
        if let file = current.take() { try advance(file, &sink, beforeReading) }
        while nextFile < set.files.count, isDue(set.files[nextFile]) {
            if let file = try openNext() { try advance(file, &sink, beforeReading) }
        }
        guard let file = waiting.popLast(), let frame = file.frame else {
            finish(into: &sink)
            if let error = exchange(&assembler.unreadFrames, with: UnreadFrames()).failure(in: name) {
                throw CaptureSet.Failure(file: name, error: error)
            }
            return false
        }
        current = file
        if file.file.standsAlone {
            file.assembler?.receive(frame, of: file.reader, at: file.time, into: &sink)
        } else {
            let time = file.time
            file.withReader { assembler.receive(frame, of: $0, at: time, into: &sink) }
        }
        return true
    }

    /// Reports the incomplete packets and lost bytes of all streams. Only a caller that stops early needs this.
    package mutating func finish(into sink: inout some PacketSink) { assembler.finish(into: &sink) }

    private func isDue(_ file: CaptureSet.File) -> Bool {
        guard let first = file.times?.first, let earliest = waiting.last else { return true }
        return first <= earliest.time
    }

    private mutating func openNext() throws(CaptureSet.Failure) -> OpenFile? {
        let file = set.files[nextFile]
        nextFile += 1
        do throws(CaptureError) {
            guard weight < CaptureFiles.capacity else {
                throw .cannotOpen(
                    path: file.path, reason: "too many files cover the same time; join some with mergecap")
            }
            let opened = try OpenFile(file, rank: nextFile)
            if file.standsAlone { opened.assembler = PacketAssembler(ports: ports) }
            weight += opened.weight
            bytesRead &+= opened.reader.inputOffset
            return opened
        } catch {
            // A recorder creates the next file of a ring before it writes to it.
            guard set.hasFrames, error == .empty || error == .truncated(offset: 0) else {
                throw CaptureSet.Failure(file: file.path, error: error)
            }
            set.warnings.give("\(ByteInput.name(of: file.path)) is empty, and is left out")
            return nil
        }
    }

    /// Reads the next frame of a file and puts the file in line, or closes the file.
    private mutating func advance(
        _ file: OpenFile, _ sink: inout some PacketSink, _ beforeReading: () -> Void
    ) throws(CaptureSet.Failure) {
        let before = file.reader.inputOffset
        do throws(CaptureError) {
            file.frame = try file.reader.next(beforeReading: beforeReading)
        } catch {
            close(file, &sink)
            guard case .truncated = error else { throw CaptureSet.Failure(file: file.file.path, error: error) }
            return set.warnings.give("\(error.description(in: file.file.path)); that record is left out")
        }
        bytesRead &+= file.reader.inputOffset &- before
        guard let frame = file.frame else { return close(file, &sink) }
        file.time = frame.time.earlier(by: file.file.offset)
        var place = waiting.count
        while place > 0, (waiting[place - 1].time, waiting[place - 1].rank) < (file.time, file.rank) { place -= 1 }
        if place == waiting.count { waiting.append(file) } else { waiting.insert(file, at: place) }
    }

    private mutating func close(_ file: OpenFile, _ sink: inout some PacketSink) {
        weight -= file.weight
        guard var assembler = file.assembler.take() else { return }
        assembler.finish(into: &sink)
        self.assembler.unreadFrames.add(assembler.unreadFrames)
        others.frames += assembler.counters.frames
        others.packets += assembler.counters.packets + assembler.counters.refused
    }
}
