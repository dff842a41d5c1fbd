/// Finds the flows that only repeat another one with other addresses. The host of a container has each frame before and
/// after NAT, and a capture of all its interfaces has both.
///
/// The flow with the host's own address counts. It comes first on the way in, and last on the way out. So the first
/// frame of a flow can wait until the next frame shows whether NAT has changed its source.
struct TranslatedFlows<Frame: Sendable>: Sendable {
    typealias Flow = TCPReassembly.Key

    /// The first frame of a flow.
    private struct Opening {
        let flow: Flow
        let mark: Fingerprint
        let time: CaptureTime
    }

    /// The longest time between a frame and its translation, in nanoseconds.
    private static var longest: UInt64 { 1_000_000_000 }
    private static var generation: Int { 100_000 }
    /// The number of first frames that a later one is compared with. Frames of other processors can come in between.
    private static var memory: Int { 16 }

    /// Whether each of the latest flows is a copy.
    private var newer: [Flow: Bool] = [:]
    private var older: [Flow: Bool] = [:]
    private var openings: [Opening] = []
    /// The latest opening and its equal copies, while they wait.
    private var waiting: [Frame] = []

    /// Returns the frames that wait.
    mutating func release() -> [Frame] { waiting.isEmpty ? [] : exchange(&waiting, with: []) }

    /// Returns whether the caller is to process a frame now, and the frames that it must process before.
    /// - Parameters:
    ///   - mark: returns what NAT leaves equal; nil if the frame cannot be recognised.
    ///   - keep: returns a copy of the frame; nil if it may not wait.
    mutating func admit(_ flow: Flow, at time: CaptureTime, mark: () -> Fingerprint?, keep: () -> Frame?) -> (
        earlier: [Frame], passes: Bool
    ) {
        let known = newer[flow] ?? older[flow]
        if known == true { return ([], false) }
        if known != nil, waiting.isEmpty { return ([], true) }
        guard let mark = mark() else { return (release(), true) }
        let opening = Opening(flow: flow, mark: mark, time: time)
        if !waiting.isEmpty, let last = openings.last, last.mark == mark, last.flow.destination == flow.destination {
            if last.flow == flow, waiting.count < Self.memory, let frame = keep() {
                waiting.append(frame)
                return ([], false)
            }
            if known == nil {
                note(last.flow, isCopy: true)
                (waiting, openings) = ([], openings.dropLast())
            }
        }
        guard known == nil else { return (release(), true) }
        let isCopy = openings.contains { $0.mark == mark && time.nanoseconds(since: $0.time).magnitude < Self.longest }
        note(flow, isCopy: isCopy)
        guard !isCopy else { return (release(), false) }
        openings = openings.suffix(Self.memory - 1) + [opening]
        let earlier = release()
        guard let frame = keep() else { return (earlier, true) }
        waiting = [frame]
        return (earlier, false)
    }

    private mutating func note(_ flow: Flow, isCopy: Bool) {
        if newer.count >= Self.generation { older = exchange(&newer, with: [:]) }
        (newer[flow], newer[flow.reversed]) = (isCopy, isCopy)
    }
}

extension Fingerprint {
    /// Identifies a segment or a datagram without its addresses, ports and checksum; nil if nothing else tells it apart.
    init?(untranslated packet: InternetPacket, in frame: RawSpan) {
        self.init()
        if packet.transport == 6 {
            guard let segment = TCPSegment(packet, in: frame) else { return nil }
            add(UInt64(segment.sequence) << 32 | UInt64(segment.acknowledgement))
            add(UInt64(segment.transmission ?? 0))
            add(frame.extracting(segment.payload).extracting(first: 64))
        } else {
            // A node sends equal datagrams to all its peers.
            guard packet.identification != 0 else { return nil }
            add(UInt64(packet.identification))
            add(frame.extracting(packet.payload).extracting(droppingFirst: 8).extracting(first: 64))
        }
    }
}
