import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINWire

struct InspectSink: PacketSink {
    enum Style {
        case text(PacketText)
        case json(PacketJSON)
        /// JSON, printed on other threads.
        case jsonThreads(JSONThreads)
        case nothing
    }

    private(set) var interpreter: Interpreter
    /// The statistics of all packets; nil without `--stats`.
    private(set) var statistics: TrafficStatistics?
    /// The number of packets that were damaged, incomplete, or not decoded to their last byte.
    private(set) var failures: UInt64 = 0
    private(set) var packets: UInt64 = 0
    /// Whether no packet has passed the filter.
    private(set) var isFruitless: Bool
    /// The sender to Homer; nil without `--hep`.
    var hep: HEPSender?

    private let output: OutputBuffer
    private let style: Style
    let filter: PacketFilter
    private let verifier: Verifier?
    private let flushesEachPacket: Bool
    private var description = PacketDescription()
    private var misreadings = MisreadingWatch()

    /// Encodes packets again for `--verify`. It is a class, because its `PacketWriter` cannot be copied.
    final class Verifier {
        var writer = PacketWriter()
    }

    init(
        _ output: OutputBuffer, _ style: Style, filter: PacketFilter, interpreter: Interpreter, verifies: Bool,
        statistics: Bool, flushesEachPacket: Bool
    ) {
        self.output = output
        self.style = style
        self.filter = filter
        isFruitless = !filter.isEmpty
        self.interpreter = interpreter
        self.verifier = verifies ? Verifier() : nil
        self.statistics = statistics ? TrafficStatistics() : nil
        self.flushesEachPacket = flushesEachPacket
    }

    /// Forgets the detected releases of nodes, because the next capture can come from another cluster.
    mutating func beginNextCapture() {
        misreadings = MisreadingWatch()
        // With `--stats`, the releases are kept, because they are printed at the end.
        if statistics == nil {
            interpreter = Interpreter(release: interpreter.forcedRelease, showing: interpreter.catalogue)
        }
    }

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        packets += 1
        let address = origin.source.address
        interpreter.interpret(bytes, header, from: address, listsFields: needsFields, into: &description)
        if let verifier { description.verify(bytes, header, using: &verifier.writer) }
        if description.hasFailure { failures += 1 }
        if !origin.mayBeFromAgent {
            for misreading in misreadings.observe(description, capability: header.capability.string(in: bytes) ?? "") {
                warn(misreading)
            }
        }
        if case .text(let text) = style { text.learn(description, from: origin) }
        guard filter.isEmpty || filter.matches(bytes, header, description, at: origin.time) else { return }
        isFruitless = false
        if !filter.isEmpty, !description.packets.isEmpty {
            description.packets = description.packets.filter {
                filter.matches($0, inside: bytes, header, description, at: origin.time)
            }
        }
        if statistics != nil { count(bytes, header, description, from: origin) }
        hep?.send(bytes, header, description, from: origin)
        switch style {
        case .text(let text): text.packet(bytes, header, description, from: origin)
        case .json(let json): json.packet(bytes, header, description, from: origin)
        case .jsonThreads(let json): json.packet(bytes, header, &description, from: origin)
        case .nothing: return
        }
        finishPacket()
    }

    /// Whether this sink reads the fields of packets. The threads that print JSON list them by themselves.
    private var needsFields: Bool {
        guard case .jsonThreads = style else { return true }
        return !filter.isEmpty || verifier != nil || hep != nil
    }

    /// Prints the packets that wait for later ones. Other threads may still print when this returns.
    func flush() {
        if case .text(let text) = style { text.flush() }
        if case .jsonThreads(let json) = style { json.flush() }
        output.flush()
    }

    /// Prints all packets.
    func finish() {
        if case .jsonThreads(let json) = style { json.finish() }
        flush()
    }

    /// Whether printing has failed, for example because the reader closed the pipe.
    func isClosed() -> Bool {
        if case .jsonThreads(let json) = style { json.isClosed } else { output.isClosed }
    }

    private mutating func count(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, from origin: PacketOrigin
    ) {
        statistics?.add(bytes, header, description, from: origin)
        for packet in description.packets { statistics?.add(packet) }
    }

    mutating func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
    ) {
        failures += 1
        statistics?.addRefused(bytes.byteCount)
        guard filter.isEmpty else { return }
        switch style {
        case .text(let text): text.refused(bytes, framing, error, from: origin)
        case .json(let json): json.refused(bytes, framing, error, from: origin)
        case .jsonThreads(let json): json.refused(bytes, framing, error, from: origin)
        case .nothing: return
        }
        finishPacket()
    }

    /// Writes a sentence to standard error, after the packets before it.
    func complain(_ sentence: String) {
        if case .jsonThreads(let json) = style { json.finish() }
        Terminal.complain(sentence)
    }

    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        switch notice {
        case .incomplete, .cutDatagram: failures += 1
        case .gap, .skipped, .resynchronised, .unread, .evicted: break
        }
        complain("\(origin.source) → \(origin.destination): \(notice)")
    }

    private func warn(_ misreading: MisreadingWatch.Misreading) {
        let verb = misreading.verdict == .dropped ? "drops" : "misreads"
        complain(
            "warning: in cluster \(misreading.cluster) node \(misreading.receiver) (\(misreading.receiverReleases)) \(verb) "
                + "\(misreading.capability) \(misreading.message) of node \(misreading.sender) "
                + "(\(misreading.senderReleases)): \(misreading.detail)")
    }

    private func finishPacket() {
        if flushesEachPacket { flush() } else { output.flushIfFull() }
    }
}
