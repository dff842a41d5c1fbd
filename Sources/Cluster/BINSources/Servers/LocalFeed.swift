import BINCapture
import BINManagement
import BINMember
import BINReplica
import BINTransport
import BINWire
import ManagementProtocol
import Scheduling

/// The part of a ``ServerSource`` that reads the traffic of the local server: it finds the changes and the gaps.
final class LocalFeed: Sendable {
    private typealias Kind = ClusterRecord.Kind

    private let traffic: SharedValue<LocalTraffic>
    private let id: Int32
    private let poll: ServerPoll
    private let observers: SourceObservers
    private let changes: SharedValue<LocalChanges>
    private let hearsAgent: Bool
    private let start = TimePoint.now

    /// - Parameter hearsAgent: whether the changes that an agent writes to the server count, too.
    init(of traffic: LocalTraffic, id: Int32, poll: ServerPoll, observers: SourceObservers, hearsAgent: Bool) {
        self.hearsAgent = hearsAgent
        self.traffic = SharedValue(traffic)
        self.id = id
        self.poll = poll
        self.observers = observers
        changes = SharedValue(LocalChanges(of: id, release: traffic.server.release))
    }

    var server: Server { poll.servers.first { $0.id == id } ?? traffic.act { $0.server } }

    /// Returns the gaps and doubts that last.
    @Sendable func tick() -> [SourceEvent] {
        let server = server
        return changes.act { changes in
            for kind in Kind.allCases { changes.clusters[kind] = server.cluster(sharing: kind) }
            changes.note(release: server.release)
            changes.tick(at: .now - start)
            let doubts = Kind.allCases.map { SourceEvent.unproved(changes.doubt(about: $0), $0) }
            return exchange(&changes.gaps, with: []).map { .gap($0, $1) } + doubts
        }
    }

    var isBehind: Bool { changes.act { $0.isBehind } }

    func isUnheard(_ peer: Int32) -> Bool {
        changes.act { $0.isUnheard(peer) } && !server.clusters.values.contains { $0.loopbackRow?.node == peer }
    }

    /// Looks at the server's connections again and again, until the task is cancelled.
    /// - Parameter pause: returns the time until the next look, given the duration of this one.
    func watchSockets(_ pause: ([Int32: PeerSockets]?, Duration) -> Duration) async {
        await withBlockingThread {
            var next = Duration.zero
            var survey = ConnectionSurvey(longestPause: Polling.socketTable)
            repeat {
                let began = TimePoint.now
                let sockets = await survey.read(traffic.act { $0.ends })
                next = pause(sockets, .now - began)
                if let sockets { observers.note(.sockets(sockets)) }
            } while (try? await Task.wait(for: next)) != nil
        }
    }

    /// Reads the traffic until the task is cancelled. Begins anew when the server has other ports or peers.
    func capture(cluster: Int32?, within timeout: Duration) async {
        while !Task.isCancelled {
            let traffic = traffic.act { $0 }
            observers.note(.addresses(traffic.nodes))
            let renewed: LocalTraffic? = try? await race([
                { try await self.read(traffic, cluster: cluster) },
                { try await self.renewal(of: traffic, within: timeout) },
            ])
            guard let renewed else { return }
            self.traffic.act { $0 = renewed }
            observers.note(.framesLost)
            act { $0.captureRenewed() }
        }
    }

    private func read(_ traffic: LocalTraffic, cluster: Int32?) async throws -> LocalTraffic {
        while true {
            do throws(TrafficObstacle) {
                try await traffic.watch(cluster: cluster, withAgent: hearsAgent) {
                    self.observers.note(.framesLost)
                    self.act { $0.captureOverflowed() }
                } broke: { peer, fault in
                    self.act {
                        switch fault {
                        case .ended: $0.connectionEnded(with: peer)
                        case .refused: $0.connectionRefused(by: peer)
                        case .incomplete: $0.framesLost()
                        case .repeatedToPeer: $0.segmentRepeated(to: peer)
                        case .repeatedByPeer: $0.segmentRepeated(by: peer)
                        case .acknowledgedLate: $0.noteLateness(of: peer)
                        }
                    }
                } other: { [observers] event, origin in
                    switch event {
                    case .connection(let event): observers.note(.connection(event, origin))
                    case .ended: observers.note(.ended(origin))
                    case .notice(let notice): observers.note(.notice(notice, origin))
                    case .foreignPing(let bytes, let header): observers.note(.foreignPing(bytes, header, origin))
                    }
                } receive: { [observers] bytes, header, origin, addressee in
                    observers.receive(bytes, header, from: origin)
                    let delay = CaptureTime.now.nanosecondsSinceEpoch &- origin.time.nanosecondsSinceEpoch
                    let change = self.act { changes in
                        changes.note(delay: .nanoseconds(delay))
                        return changes.receive(bytes, header, at: addressee)
                    }
                    guard let (kind, node) = change else { return }
                    observers.change(bytes, header, of: kind, by: node, at: origin.source.address)
                    observers.note(.pause)
                }
            } catch {
                observers.note(.noTraffic(error, cluster: nil))
                observers.note(.framesLost)
            }
            try Task.checkCancellation()
            act { $0.captureEnded() }
            try await Task.wait(for: .seconds(1))
        }
    }

    /// Waits until the traffic needs another filter. A server tells its own port only while a peer is connected (MI-7).
    private func renewal(of traffic: LocalTraffic, within timeout: Duration) async throws -> LocalTraffic {
        var looked = TimePoint.now
        var pause = Duration.zero
        let answers = Alarm()
        poll.subscribers.add(answers)
        while true {
            try await answers.wait()
            let server = server
            let hasLink = server.clusters.values.contains(where: \.hasLink)
            let lacksWitness = changes.act { $0.lacksWitness }
            // A PONG returns on the connection of its PING, so a witness does not show that the own port is captured.
            guard traffic.isOutdated(by: server) || hasLink && (lacksWitness || traffic.listening.isEmpty) else {
                pause = .zero
                continue
            }
            guard .now - looked >= pause else { continue }
            if let renewed = await traffic.renewed(for: server, within: timeout) { return renewed }
            looked = .now
            pause = min(pause * 2 + .seconds(1), .seconds(traffic.listening.isEmpty && lacksWitness ? 4 : 60))
        }
    }

    /// Whether the traffic has yet to show a change of contacts. The server's count then tells whether it should have.
    @Sendable func needsRegistrations() -> Bool { changes.act { !$0.showsContacts } }

    /// Compares the traffic with the server's count of registrations, until the task is cancelled.
    func countRegistrations() async {
        var last: Int?
        var risenAt: TimePoint?
        let answers = Alarm()
        poll.subscribers.add(answers)
        while (try? await answers.wait()) != nil {
            // The packets need time to arrive, and the answer of another server can come at any moment.
            guard risenAt.map({ .now - $0 >= Polling.server }) != false else { continue }
            if risenAt != nil { act { $0.noteOwnContactChange() } }
            let count = needsRegistrations() ? poll.registrations(of: id) : nil
            risenAt = count.flatMap { count in last.map { count > $0 } } == true ? .now : nil
            last = count
        }
    }

    @discardableResult
    private func act<Result: Sendable>(_ body: (inout LocalChanges) -> Result) -> Result {
        let (result, gaps) = changes.act { (body(&$0), exchange(&$0.gaps, with: [])) }
        for (gap, kinds) in gaps { observers.note(.gap(gap, kinds)) }
        return result
    }
}
