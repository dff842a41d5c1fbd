import BINCapture
import BINCluster
import BINHealing
import BINManagement
import BINMember
import BINProvisioning
import BINReplica
import BINSources
import BINWire
import ManagementProtocol
import Scheduling

/// Writes the repairs of a healer to its server, as fast as that confirms them.
struct RepairSender: Sendable {
    let run: HealingRun

    private var writes: Bool { run.service.settings.mode == .on }

    /// Sends until the task is cancelled.
    func send() async throws {
        let ticks = run.alarmAfterTicks()
        var notices = RepairNotices(run.packets)
        var isBulk = false
        while true {
            // A member that the server cannot reach reads the records again anyway.
            let readers = run.service.settings.readers.filter {
                run.local.server?.clusters[run.place.cluster]?.peers[$0]?.isReachable == true
            }
            await run.writer?.pass(notices.take(for: readers, at: run.thread.clock.now))
            if isBulk, await !isSynced() {
                // The pause limits the packets that the server gets until the healer knows the state of its sync (CL-92).
                try await Task.wait(for: .milliseconds(25))
                try await ServerWatch(run: run).noteSyncs()
            }
            let repairs =
                try await run.thread.act { healer, now -> [Repair] in
                    defer { run.awaitedSources.update { $0 = healer.awaitedSources } }
                    return healer.repairs(limit: Repair.batch, at: now)
                } ?? []
            isBulk = repairs.count >= Repair.batch
            guard !repairs.isEmpty else {
                try await ticks.wait()
                continue
            }
            run.service.journal.act { $0.note(repairs, on: run.place.node, at: .now) }
            // Without a write, the next batch follows at once, and the other tasks of this thread need their turn.
            await Task.yield()
            let written = repairs.filter(run.settings.isWritten)
            guard !written.isEmpty, let writer = run.writer else { continue }
            let isConfirmed = (try? await writer.deliver(written.compactMap(\.write))) != nil
            if !isConfirmed { try await run.thread.act { healer, _ in healer.noteDifference(for: .repair) } }
            for repair in written { tellReplica(of: repair, isConfirmed: isConfirmed) }
            notices.note(written, at: run.thread.clock.now)
        }
    }

    /// Lets the replica follow a write, which neither the traffic nor the logs show (AG-24).
    private func tellReplica(of repair: Repair, isConfirmed: Bool) {
        switch (repair.subject.kind, repair.reason, repair.origin) {
        case (.contact, let reason, let origin?) where isConfirmed && (reason.bringsNews || reason == .conflict):
            let url = run.local.server?.clusters[run.place.cluster]?.peers[origin]?.url
            let route = [UInt8](littleEndian: origin) + [UInt8](littleEndian: run.place.node)
            for packet in repair.packets {
                run.local.replica.apply(
                    written: packet.dropLast(route.count) + route, by: origin,
                    at: url.flatMap { IPAddress($0.host) } ?? .unspecified, isNews: reason.bringsNews)
            }
        // The replica already has protected and translated calls.
        case (.dialog, .protected, _), (.dialog, .translated, _), (.gateway, _, _), (.cache, _, _), (.tag, _, _),
            (.link, _, _):
            break
        case (.contact, _, _): run.local.logs.noteRepairs(of: .contact)
        case (.dialog, _, _): run.local.logs.noteRepairs(of: .dialog)
        case (.sync, _, _): for kind in run.place.kinds { run.local.logs.noteRepairs(of: kind) }
        }
    }

    /// Returns whether the server had no sync of its own running when it confirmed the latest repairs.
    private func isSynced() async -> Bool {
        let nodes = await run.member?.withNode { await $0.snapshot.nodes }
        let synced =
            nodes?.first { $0.node == run.place.node }?.capabilities.filter(\.isSynced).map { "\($0.name)" } ?? []
        return writes && run.place.kinds.allSatisfy { synced.contains($0.capability) }
    }
}
