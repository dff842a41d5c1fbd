public import BINCapture
public import BINMessages
public import BINReplica

/// One or more capture files, in any order, merged by time.
///
/// ```swift
/// let recording = try Recording(["cluster.pcap"])
/// let node = try recording.node(named: "3")
/// let state = try recording.state(of: node)
/// print(state.replica.contacts.count)
/// ```
///
/// The files are read more than once, so pipes are copied to temporary files.
public struct Recording: Sendable {
    /// Receives the progress while a file is read: its path, the number of bytes read and, if known, its size.
    public typealias Progress = (_ file: String, _ bytes: UInt64, _ total: UInt64?) -> Void

    public let files: [String]
    package let nodes: CaptureNodes
    private let capture: CaptureSet
    private let release: Release?
    /// The observations of the first pass; nil if it found only the nodes.
    private var observer: ClusterObserver?

    /// Reads the files and finds the nodes.
    /// - Parameter release: the release of all nodes; nil to detect it.
    public init(_ files: [String], release: Release? = nil, progress: Progress? = nil) throws(RecordingError) {
        try self.init(CaptureSet(files, progress: progress), release: release, progress: progress)
    }

    package init(_ capture: CaptureSet, release: Release?, progress: Progress?) throws(RecordingError) {
        self.files = capture.paths
        self.capture = capture
        self.release = release
        var nodes = CaptureNodes(release: release)
        try Recording.read(capture, into: &nodes, progress)
        self.nodes = nodes
    }

    /// Reads the files, and finds links, syncs and coverage along with the nodes. That saves a pass.
    package init(observing capture: CaptureSet, release: Release?, progress: Progress?) throws(RecordingError) {
        var observer = ClusterObserver(release: release)
        observer.registrations = nil
        try Recording.read(capture, into: &observer, progress)
        (files, self.capture, self.release) = (capture.paths, capture, release)
        (nodes, self.observer) = (observer.capture, observer)
    }

    /// Returns the links, syncs and coverage; nil if no packet is of a cluster.
    package func observedCluster(progress: Progress? = nil) throws(RecordingError) -> ObservedCluster? {
        if let observer { return observer.cluster() }
        var observer = ClusterObserver(release: release)
        try read(into: &observer, progress: progress)
        return observer.cluster()
    }

    /// Reads all files again, and passes their packets to `sink`.
    public func read(into sink: inout some PacketSink, progress: Progress? = nil) throws(RecordingError) {
        try Recording.read(capture, into: &sink, progress)
    }

    static func read(
        _ capture: CaptureSet, into sink: inout some PacketSink, _ progress: Progress?
    ) throws(RecordingError) {
        do { try capture.read(into: &sink, progress: progress) } catch {
            throw .unreadable(file: error.file, error.error)
        }
    }

    /// Returns the node whose id or IP address is `name`.
    public func node(named name: String) throws(RecordingError) -> CapturedNode {
        guard nodes.firstTime != nil else { throw .noPackets(files) }
        guard let node = nodes.node(named: name) else { throw .unknownNode(name, known: nodes.nodes.map(\.name)) }
        return node
    }

    /// Rebuilds the state of a node.
    /// - Parameters:
    ///   - node: a node of `nodes`.
    ///   - since: the time of the first packet to apply; by default the beginning of the recording.
    ///   - time: the time for which to return the state; by default the end of the recording.
    ///   - configure: changes the rules by which the node applies packets. The defaults are those of its release.
    public func state(
        of node: CapturedNode, since: CaptureTime? = nil, at time: CaptureTime? = nil, progress: Progress? = nil,
        _ configure: (inout ReplicaConfiguration) -> Void = { _ in }
    ) throws(RecordingError) -> CapturedState {
        try states(of: [node], since: since, at: time, progress: progress, configure)[0]
    }

    /// Rebuilds the states of several nodes in one pass.
    package func states(
        of chosen: [CapturedNode], since: CaptureTime?, at time: CaptureTime?, progress: Progress?,
        _ configure: (inout ReplicaConfiguration) -> Void
    ) throws(RecordingError) -> [CapturedState] {
        guard let first = nodes.firstTime, let last = nodes.lastTime else { throw .noPackets(files) }
        if let time {
            // Without its fraction, the time of the first packet is up to a second earlier. A capture may end with silence.
            let seconds = Double(time.nanosecondsSinceEpoch) / 1e9
            guard seconds > Double(first.nanosecondsSinceEpoch) / 1e9 - 1,
                seconds < Double(last.nanosecondsSinceEpoch) / 1e9 + 60
            else { throw .outsideOfRecording(time, first...last) }
        }
        let end = time ?? last
        var states = CapturedNodeStates(of: chosen, among: nodes, in: min(since ?? first, end)...end, configure)
        try read(into: &states, progress: progress)
        return states.finished(at: end)
    }

    /// Finds all events that concern a user or call, on all nodes.
    /// - Parameter report: receives each event, in chronological order.
    public func timeline(
        of subject: Timeline.Subject, progress: Progress? = nil, _ report: @escaping (Timeline.Entry) -> Void
    ) throws(RecordingError) -> Timeline {
        var timeline = Timeline(of: subject, in: nodes, report)
        try read(into: &timeline, progress: progress)
        if let end = nodes.lastTime { timeline.advance(to: end) }
        return timeline
    }
}

/// The reason why a ``Recording`` cannot be read or cannot answer a request.
public enum RecordingError: Error, Hashable, Sendable, CustomStringConvertible {
    case unreadable(file: String, CaptureError)
    /// The files contain no BIN packets.
    case noPackets([String])
    /// No node has this id or address.
    case unknownNode(String, known: [String])
    /// The recording does not include this time.
    case outsideOfRecording(CaptureTime, ClosedRange<CaptureTime>)

    public var description: String {
        switch self {
        case .outsideOfRecording(let time, let range):
            "\(WallClock.local.text(time)) is outside of the capture, which lasts from "
                + "\(WallClock.local.text(range.lowerBound)) to \(WallClock.local.text(range.upperBound))"
        case .unreadable(let file, let error): error.description(in: file)
        case .noPackets(let files): "there is no BIN packet in \(files.joined(separator: ", "))"
        case .unknownNode(let name, let known):
            "there is no node \(name) in the capture; there are \(known.joined(separator: ", "))"
        }
    }
}
