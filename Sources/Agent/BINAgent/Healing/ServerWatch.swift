import AgentProtocol
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINReplica
import BINSources
import BINWire
import ManagementProtocol
import Scheduling

/// The start of a server, as far as no gap has come after the question.
struct ServerStart: Equatable, Sendable {
    /// A text that changes with each start; nil while it is unknown.
    var text: String?
    var gaps = 0
}

/// Asks a server for the facts that only its healer needs.
struct ServerWatch: Sendable {
    let run: HealingRun

    private var service: HealingService { run.service }
    private var members: LoopbackMembers { run.local.logs.members }

    /// Returns an alarm that rings when the state or the start of the server changes.
    private func alarmAtChanges() -> Alarm {
        let alarm = Alarm()
        service.server.subscribers.add(alarm)
        service.serverStart.subscribers.add(alarm)
        return alarm
    }

    /// Accepts a start only with the release of the place. Otherwise a healer could write its log to an upgraded server.
    func askForStart() async throws {
        let changes = alarmAtChanges()
        var askedAt = TimePoint.now
        while true {
            let isLinked = members.isLinked(in: run.place.cluster)
            if !isLinked { service.serverStart.update { $0.text = nil } }
            let known = service.serverStart.value
            // A server that answers while its member has no link works without a log.
            let isDue = known.text == nil && (isLinked || .now - askedAt >= Polling.server)
            if isDue, let client = run.local.server?.client {
                askedAt = .now
                if let (text, age) = try? await client.start(within: .seconds(2)) {
                    try await run.thread.act { healer, _ in healer.noteRunning(start: text, age: age) }
                    if isLinked, (try? await client.release(within: .seconds(2))) == run.place.release {
                        service.serverStart.update { if $0.gaps == known.gaps { $0.text = text } }
                    }
                }
            }
            let pause = isLinked ? Duration.milliseconds(100) : Polling.server
            try await changes.wait(until: service.serverStart.value.text == nil ? .now + pause : nil)
        }
    }

    /// Reads the parameters and sockets of each process of the server once, and the addresses of the machine again and again.
    func watchTraits() async throws {
        try await withBlockingThread {
            var examined: (start: String, traits: ServerTraits, addresses: [IPAddress])?
            while true {
                try await service.serverStart.wait { $0.text != nil }
                if let start = service.serverStart.value.text, let server = run.local.server {
                    if examined?.start != start { examined = await Self.examine(server).map { (start, $0, $1) } }
                    var traits = examined?.traits ?? ServerTraits()
                    traits.hasAddresses = await LocalTraffic.hasAll(examined?.addresses ?? [])
                    if let mode = service.settings.matchingMode { traits.keepsTwins = mode == 1 }
                    service.state.act { [traits] in $0.registrar = traits.registrar }
                    run.traits.update { $0 = [start: traits] }
                }
                try await Task.wait(for: Polling.server)
            }
        }
    }

    /// Returns the traits of a server, and the addresses on which it takes SIP over UDP.
    private static func examine(_ server: Server) async -> (ServerTraits, [IPAddress])? {
        guard let examination = try? await server.examination(listsConnections: false, within: .seconds(5))
        else { return nil }
        return (ServerTraits(examination), examination.sockets.compactMap(NodeSockets.address))
    }

    /// Lets the server name its branch flags whenever a translation needs them.
    func askForFlags() async throws {
        guard run.place.release < Release(3, 6, 0) else { return try await Alarm().wait() }
        let ticks = run.alarmAfterTicks()
        while true {
            try await ticks.wait()
            guard let probe = try await run.thread.act({ healer, _ in healer.flagProbe }) ?? nil,
                let client = run.local.server?.client, let start = service.serverStart.value.text
            else { continue }
            await run.writer?.pass([probe.insert])
            var listed: Contact?
            for _ in 0..<20 where listed == nil {
                try await Task.wait(for: .milliseconds(25))
                listed = (try? await client.contacts(of: probe.aor, within: .seconds(2)))?.first
            }
            await run.writer?.pass([probe.removal])
            guard let listed, start == service.serverStart.value.text else {
                try await Task.wait(for: .seconds(5))
                continue
            }
            try await run.thread.act { healer, _ in healer.note(flags: probe.flags(in: listed)) }
            run.thread.wake()
        }
    }

    func watchSyncs() async throws {
        let changes = alarmAtChanges()
        while true {
            let isComplete = try await noteSyncs()
            try await changes.wait(until: isComplete ? nil : .now + .milliseconds(300))
        }
    }

    /// Passes the state of the server's own syncs, and returns whether none needs watching.
    @discardableResult
    func noteSyncs() async throws -> Bool {
        var isComplete = true
        for kind in run.place.kinds where members.isLinked(in: run.place.cluster) {
            var sync = ServerSync.complete
            if !members.canSync(kind), let client = run.local.server?.client {
                isComplete = false
                sync = ServerSync(report: try? await client.syncReport(of: kind.capability, within: .seconds(2)))
            } else if kind == .contact, run.place.release >= Release(3, 3, 0), let client = run.local.server?.client {
                sync = ServerSync(syncedWith: try? await client.syncReport(of: kind.capability, within: .seconds(2)))
            }
            service.state.act { [sync] in
                if sync == .waiting { $0.awaited.insert(kind.capability) } else { $0.awaited.remove(kind.capability) }
            }
            try await run.thread.act { [sync] healer, _ in healer.note(sync, of: kind.healed) }
            run.thread.wake()
        }
        return isComplete
    }
}
