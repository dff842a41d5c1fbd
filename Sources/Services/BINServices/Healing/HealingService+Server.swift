import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINReplica
import BINSources
import BINTransport
import BINWire
import ClusterProtocol
import ManagementProtocol
import NIOPosix
import Scheduling

// The tasks that tell a healer of its own server.

extension HealingService {
    /// Passes the links, the tags and the start of the server. Returns when the place has changed.
    func tick(_ place: Place, _ own: OwnHost) async throws {
        let members = own.logs.members
        var linkedSince: TimePoint?
        while try self.place(of: own) == place {
            let listing = own.server?.clusters[place.cluster]
            let links = own.logs.links(in: listing, except: idleGuests.union([place.row]))
            let tags = listing?.activeTags
            let start = members.isLinked(in: place.cluster) ? state.act { $0.serverStart.text } : nil
            let cause = start == nil ? members.obstacle(in: place.cluster) : nil
            linkedSince = start == nil ? nil : linkedSince ?? .now
            // The server describes itself just after the first contact (GU-7).
            let mayBeFederated =
                linkedSince.map { .now - $0 > .seconds(3) } == true
                ? members.source(in: place.cluster).map { $0.roster.possiblyFederated != nil } : nil
            let lack = members.source(in: place.cluster)?.syncObstacle
            try await thread.act { [state] healer, now in
                healer.tick(links: links, serverStart: start, at: now)
                if let tags { healer.note(tags: tags) }
                if let mayBeFederated { healer.note(mayBeFederated: mayBeFederated) }
                let status = healer.status
                state.act {
                    $0.obstacle = cause ?? status.obstacle.map { lack ?? $0.phrase }
                    $0.doubt = lack ?? status.doubt?.phrase
                    $0.isStopped = status.isStopped
                    $0.stopOfPeer = status.stopOfPeer
                    $0.size = status.size
                    $0.knowsAllPeers = healer.knowsAllPeers
                }
            }
            try await Task.wait(for: .milliseconds(links.values.contains(where: \.holdsPackets) ? 25 : 100))
        }
    }

    func beat() async throws {
        while true {
            thread.receive(.beat)
            try await Task.wait(for: .milliseconds(200))
        }
    }

    /// Accepts a start only with the release of `place`. Otherwise a healer could write its log to an upgraded server.
    func askForStart(_ place: Place, _ own: OwnHost) async throws {
        var askedAt = TimePoint.now
        while true {
            let isLinked = own.logs.members.isLinked(in: place.cluster)
            if !isLinked { state.act { $0.serverStart.text = nil } }
            let known = state.act { $0.serverStart }
            // A server that answers while its member has no link works without a log.
            let isDue = known.text == nil && (isLinked || .now - askedAt > .seconds(1))
            if isDue, let client = own.server?.client {
                askedAt = .now
                if let (text, age) = try? await client.start(within: .seconds(2)) {
                    try await thread.act { healer, _ in healer.noteRunning(start: text, age: age) }
                    if isLinked, (try? await client.release(within: .seconds(2))) == place.release {
                        state.act { if $0.serverStart.gaps == known.gaps { $0.serverStart.text = text } }
                    }
                }
            }
            try await Task.wait(for: .milliseconds(100))
        }
    }

    func watchTraits(_ own: OwnHost) async throws {
        var watch = ServerWatch()
        while true {
            if let start = state.act({ $0.serverStart.text }), let server = own.server {
                var traits = await watch.traits(of: server, since: start)
                if let mode = settings.matchingMode { traits.keepsTwins = mode == 1 }
                try await thread.act { [traits] healer, _ in healer.note(traits) }
            }
            try await Task.wait(for: .seconds(1))
        }
    }

    func watchSyncs(_ place: Place, _ own: OwnHost) async throws {
        while true {
            try await noteSyncs(place, own)
            try await Task.wait(for: .milliseconds(300))
        }
    }

    /// Passes the state of the server's own syncs. It is asked for that only while one is incomplete.
    func noteSyncs(_ place: Place, _ own: OwnHost) async throws {
        for kind in place.kinds where own.logs.members.isLinked(in: place.cluster) {
            var sync = ServerSync.complete
            if !own.logs.members.canSync(kind), let client = own.server?.client {
                sync = ServerSync(report: try? await client.syncReport(of: kind.capability, within: .seconds(2)))
            }
            state.act { [sync] in
                if sync == .waiting { $0.awaited.insert(kind.capability) } else { $0.awaited.remove(kind.capability) }
            }
            try await thread.act { [sync] healer, _ in healer.note(sync, of: kind.healed) }
        }
    }

    func readServer(_ place: Place, _ packets: RecordPackets, _ own: OwnHost) async throws {
        let members = own.logs.members
        while true {
            try await Task.wait(for: .milliseconds(100))
            guard let source = members.source(in: place.cluster), !own.isBehind, source.syncObstacle == nil,
                let (kinds, ids) = try await thread.act({ ($0.beginReading(at: $1), $0.ids) }), !kinds.isEmpty
            else { continue }
            let sync = try? await place.snapshot(of: kinds, own)
            let records = try await Self.worker.offload { sync.flatMap { ServerRecords($0, packets, ids) } }
            try await thread.act { $0.endReading(records, at: $1) }
        }
    }
}

extension HealingService.Place {
    /// Returns the packets of the syncs in which the server lists some kinds of records.
    func snapshot(of wanted: [RecordVersion.Kind], _ own: OwnHost) async throws -> [[UInt8]] {
        let shared = kinds.filter { wanted.contains($0.healed) }
        guard let source = own.logs.members.source(in: cluster), own.logs.members.isLinked(in: cluster) else {
            throw ServerFailure("its agent has no link to it")
        }
        if let kind = shared.first(where: { !own.logs.members.canSync($0) }) {
            throw ServerFailure("it waits for a sync of its \(kind)s")
        }
        let listed = wanted.contains(.gateway) ? own.server?.clusters[cluster]?.capabilities : nil
        let gateways = Gateway.capabilities.filter { listed?[$0] != nil }
        return try await source.packets(of: shared.map(\.capability) + gateways, on: node)
    }
}

extension ClusterRecord.Kind {
    /// The same kind in a ledger, for contacts and dialogs.
    var healed: RecordVersion.Kind { self == .contact ? .contact : .dialog }
}
