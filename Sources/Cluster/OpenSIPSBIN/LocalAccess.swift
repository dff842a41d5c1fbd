import BINMessages
import BINReplica
package import BINSources
import Scheduling

/// A copy in this process, which a member or the local server feeds.
struct LocalAccess: ClusterAccess {
    let follower: LiveFollower
    let source: any ClusterSource
    var timeout: Duration
    /// The way to the servers, and their signals; nil if the cluster is only observed.
    var member: (publisher: Publisher, board: SignalBoard)?

    private static let needsMember = ClusterError(
        .invalidSetting, "only a member can do this, or a program with an agent: use Cluster.join or Cluster.connect")

    func reader(of kinds: [ClusterRecord.Kind], after cursor: ChangeCursor?, isDetailed: Bool) -> any BatchReader {
        ChangeReader.unless(cursor) { ChangeReader(follower, source, kinds, isDetailed: isDetailed) }
    }

    // MARK: Questions

    func records(of kind: ClusterRecord.Kind) async throws(ClusterError) -> [ClusterRecord] {
        try await follower.answer(kind, within: timeout) { $0.replica }.records(of: kind)
    }

    func contacts(of aor: String, table: String) async throws(ClusterError) -> [Contact] {
        func obstacle(in follower: Follower) -> ClusterGap? {
            let names = PhoneAddress.names(of: aor, usesDomains: nil)
            return follower.gap(in: [.contact])
                ?? names.compactMap { follower.doubt(about: AddressOfRecord($0, domain: table)) }.first
        }
        return try await follower.answer(.contact, within: timeout, unless: obstacle) { follower in
            follower.replica.contacts(of: aor, table: table, usesDomains: follower.aorForms?.usesDomains) {
                $0.isValid(at: follower.replica.time.seconds)
            }
        }
    }

    func count(of kind: ClusterRecord.Kind, named name: String, value: String?) async throws(ClusterError) -> Int {
        try await follower.answer(kind, within: timeout) {
            kind == .pipe ? $0.replica.count(ofPipe: name) : $0.replica.size(ofProfile: name, value: value)
        }
    }

    func status(of kinds: [ClusterRecord.Kind]) async throws(ClusterError) -> ClusterStatus {
        guard !follower.isEnded else { throw .ended }
        return ClusterStatus(servers: await ClusterStatus.Server.all(in: source), gap: follower.gap(using: kinds))
    }

    // MARK: Publishing

    func send(_ contacts: [Contact], as intent: Publisher.Intent) async throws(ClusterError) {
        try await ready(for: .contact).send(contacts, as: intent)
    }

    func check(_ contacts: [Contact]) async throws(ClusterError) {
        let publisher = try await ready(for: .contact)
        await publisher.learnReleases(for: contacts)
        try publisher.check(contacts)
    }

    func set(_ counts: [OwnCount]) async throws(ClusterError) {
        guard let kind = counts.first?.kind else { return }
        let publisher = try await ready(for: kind)
        for count in counts { try await publisher.admit(count) }
        try await publisher.send(counts)
    }

    func releaseContacts() async { await member?.publisher.releaseContacts() }

    private func ready(for kind: ClusterRecord.Kind) async throws(ClusterError) -> Publisher {
        guard let publisher = member?.publisher else { throw Self.needsMember }
        try await publisher.learnState(of: kind)
        return publisher
    }

    // MARK: Signals

    func signals(of kinds: Set<ClusterSignal.Kind>) -> Feed<[ClusterSignal]> {
        member?.board.subscribe(to: kinds) ?? Feed(failing: Self.needsMember)
    }

    func send(_ message: ClusterSignal.Message) async throws(ClusterError) {
        guard let source = member?.publisher.source else { throw Self.needsMember }
        try await message.send(through: source, within: timeout)
    }
}

extension LiveFollower {
    /// Becomes the copy of programs, for a source that does not run yet.
    package func serve(from source: any ClusterSource) {
        act {
            $0.aorForms = AoRForms()
            // A member waits up to nine seconds for the PONG of a busy server, and a cut without traffic shows after ten.
            $0.expectGaps(withinMilliseconds: 11_000)
        }
        attach(to: source)
    }

    /// Calls `body` as soon as the records of a kind are current.
    /// - Parameter obstacle: takes the place of the gap of that kind.
    func answer<Answer: Sendable>(
        _ kind: ClusterRecord.Kind, within timeout: Duration, unless obstacle: ((Follower) -> ClusterGap?)? = nil,
        _ body: (Follower) -> Answer
    ) async throws(ClusterError) -> Answer {
        let start = TimePoint.now
        while !isEnded {
            var gap: ClusterGap?
            let answer: Answer? = act {
                $0.follow([kind])
                if let obstacle { gap = obstacle($0) } else { gap = $0.gap(in: [kind]) }
                return gap == nil ? .some(body($0)) : .none
            }
            if let answer { return answer }
            if let gap, .now - start > timeout {
                throw ClusterError(.stale, "the \(kind)s are not current: \(gap)", nodes: gap.node.map { [$0] } ?? [])
            }
            do { try await Task.wait(for: .milliseconds(20)) } catch { break }
        }
        throw .ended
    }

    /// Begins to follow some kinds, and returns their gap.
    /// - Parameter kinds: none for those that are followed.
    func gap(using kinds: [ClusterRecord.Kind]) -> ClusterGap? {
        act { follower in
            follower.follow(kinds)
            guard !follower.followed.isEmpty else { return ClusterGap("no records have been asked for") }
            return follower.gap(in: kinds.isEmpty ? follower.followed : kinds)
        }
    }
}

extension Replica {
    /// Returns the contacts under the first name of an address that has any.
    func contacts(of aor: String, table: String, usesDomains: Bool?, where isMeant: (Contact) -> Bool) -> [Contact] {
        PhoneAddress.names(of: aor, usesDomains: usesDomains)
            .map { contacts.values(of: contacts.addressOfRecord($0, domain: table)).filter(isMeant) }
            .first { !$0.isEmpty } ?? []
    }

    func size(ofProfile name: String, value: String?) -> Int {
        let name = name.withoutReplicationSuffix
        return value.map { profiles.size(of: name, value: $0, at: time) } ?? profiles.size(of: name, at: time)
    }

    func count(ofPipe name: String) -> Int { pipes.record(of: name.withoutReplicationSuffix, at: time)?.total ?? 0 }

    /// Returns the records of a kind in batches, so that they need not all be in memory.
    func batches(of kind: ClusterRecord.Kind) -> some Sequence<[ClusterRecord]> {
        Swift.sequence(state: ReplicaDifference(from: Replica(configuration), to: self, of: [kind])) {
            $0.next()?.compactMap(\.record)
        }
    }

    package func records(of kind: ClusterRecord.Kind) -> [ClusterRecord] {
        Array(batches(of: kind).joined())
    }
}
