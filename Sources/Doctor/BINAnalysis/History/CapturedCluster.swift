package import BINCapture
package import BINMessages
package import BINWire

/// A capture in memory, which shows its cluster at any moment.
///
/// ```swift
/// let cluster = try CapturedCluster(["cluster.pcap"])
/// let findings = cluster.picture(at: cluster.period.lowerBound).findings
/// let contacts = CapturedData(of: cluster).data(at: cluster.period.upperBound).nodes[0].contacts
/// ```
package struct CapturedCluster: Sendable {
    /// The time of the first and of the last packet.
    package let period: ClosedRange<CaptureTime>
    package let nodes: CaptureNodes
    package let rates: TrafficRates
    let log: PacketLog
    /// The nodes of which the capture lacks a link.
    let partlySeen: Set<Int32>
    private let observers: SinkHistory<ClusterObserver>

    /// - Parameters:
    ///   - files: the files of the capture, in any order. They are merged by time.
    ///   - release: the release of all nodes; nil to detect it.
    package init(
        _ files: [String], release: Release? = nil, progress: Recording.Progress? = nil
    ) throws(RecordingError) {
        var reader = Reader(release: release)
        try Recording.read(CaptureSet(files, for: .once, progress: progress), into: &reader, progress)
        try self.init(reader, of: files)
    }

    /// - Parameter reader: has received the traffic of `files`.
    package init(_ reader: Reader, of files: [String]) throws(RecordingError) {
        let nodes = reader.observer.capture
        guard let first = nodes.firstTime, let last = nodes.lastTime else { throw .noPackets(files) }
        self.nodes = nodes
        period = first...max(last, reader.log.end ?? last)
        rates = reader.rates
        partlySeen = reader.observer.cluster()?.partlySeen ?? []
        log = reader.log
        observers = reader.history
    }

    /// Returns the nodes, links and findings at a time.
    package func picture(at time: CaptureTime) -> ClusterPicture {
        var picture = ClusterPicture(at: time)
        if let cluster = observers.state(at: time, in: log)?.cluster() { picture = ClusterPicture(cluster) }
        picture.time = time
        // Until OpenSIPS 2.2, nodes send no packets about the cluster, so that only their addresses are known.
        for node in nodes.nodes where !node.isNumbered {
            picture.nodes.append(
                ClusterPicture.Node(
                    id: node.id, name: node.name, address: node.name, releases: nodes.releases(of: node),
                    isRunning: true))
        }
        return picture
    }

    /// Returns the history of a user or call.
    package func story(of subject: Timeline.Subject) -> ClusterStory {
        ClusterStory(of: subject, in: nodes, until: period.upperBound) {
            log.replay(from: 0, to: period.upperBound, into: &$0)
        }
    }

    /// Receives the packets of the capture once.
    package struct Reader: PacketSink, Sendable {
        var observer: ClusterObserver
        var log = PacketLog()
        var rates = TrafficRates()
        var history = SinkHistory<ClusterObserver>()

        package init(release: Release?) { observer = ClusterObserver(release: release) }

        package mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            log.receive(bytes, header, from: origin)
            keepState()
            observer.receive(bytes, header, from: origin)
            rates.receive(bytes, header, from: origin)
        }

        package mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
            log.notice(notice, from: origin)
            keepState()
            observer.notice(notice, from: origin)
        }

        package mutating func ended(from origin: PacketOrigin) {
            log.ended(from: origin)
            keepState()
            observer.ended(from: origin)
        }

        package mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
            log.connection(event, from: origin)
            keepState()
            observer.connection(event, from: origin)
        }

        /// Keeps the state at the beginning of a segment of the log.
        private mutating func keepState() { history.append(observer, before: log.lastSegment) }
    }
}

/// The contacts, dialogs and counters of a ``CapturedCluster`` at any moment.
///
/// To create this value takes a second pass over all packets, because it needs to know all nodes.
package struct CapturedData: Sendable {
    private let log: PacketLog
    private let states: SinkHistory<CapturedNodeStates>
    private let partlySeen: Set<Int32>

    /// The maximum memory of all states, in bytes.
    private static let memory = 3 << 30

    package init(of cluster: CapturedCluster) {
        log = cluster.log
        partlySeen = cluster.partlySeen
        var current = CapturedNodeStates(of: cluster.nodes.nodes, among: cluster.nodes, in: cluster.period) { _ in }
        var states = SinkHistory<CapturedNodeStates>()
        for segment in log.removed...max(log.removed, log.lastSegment) {
            // States share what did not change between them. In the worst case, they share nothing.
            let limit = CapturedData.memory / max(1, current.size)
            states.append(current, before: segment, limit: min(64, limit))
            log.replay(segment: segment, into: &current)
        }
        self.states = states
    }

    package func data(at time: CaptureTime) -> ClusterData {
        var data = states.state(at: time, in: log)?.data(at: time) ?? ClusterData([], counters: [], at: time)
        data.partlySeen = partlySeen
        return data
    }
}
