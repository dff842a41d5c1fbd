import BINGossip
import BINTransport
import Logging
import NIOPosix
import Scheduling

/// The outcome of the latest write of a memory file.
package struct DiskState: Hashable, Sendable {
    package var writeTime = Duration.zero
    /// Why the write failed, as a sentence. The node does not vote then.
    package var failure: String?
    /// Why the node votes without a file, as a sentence.
    package var shortage: String?
    var triedAt: TimePoint?
}

// The memory file is written beside all other work. Only votes and new ownerships wait for it (GS-34).

extension GossipNode {
    /// The maximum number of packets that wait. Further ones are lost.
    private static var waitingLimit: Int { 4096 }

    /// Keeps a step for later if it needs a content of the memory file that is not on disk yet.
    func holds(_ step: GossipStep) -> Bool {
        if case .store = step.action { return false }
        let flag = step.action.flag
        guard gate.holds(flag) else { return false }
        if case .event(.acquired(let flag, let fence)) = step.action { unusable[flag] = fence }
        if case .event = step.action, flag != nil {
            gate.hold(step, about: flag)
        } else if gate.count < Self.waitingLimit {
            gate.hold(step, about: flag)
        }
        return true
    }

    func remember(_ bytes: [UInt8]) {
        let bound = exchange(&member.unstored, with: [])
        guard memory != nil else { return }
        if exchange(&remembered, with: bytes) != bytes || disk.failure != nil { gate.noteChange() }
        for flag in bound { gate.bind(flag) }
        if gate.beginWrite() { tasks.start { await self.writeMemory() } }
    }

    /// Tries again after a failed write, so that the failure ends with its cause.
    func repeatFailedWrite() {
        guard disk.shortage ?? disk.failure != nil, let last = disk.triedAt, .now - last > .seconds(5), !gate.isWriting
        else { return }
        gate.noteChange()
        if gate.beginWrite() { tasks.start { await self.writeMemory() } }
    }

    private func writeMemory() async {
        repeat {
            await store(remembered)
            for step in gate.endWrite() {
                if case .event(.acquired(let flag, let fence)) = step.action, unusable[flag] == fence {
                    unusable[flag] = nil
                }
                perform(step)
            }
        } while !isStopped && gate.beginWrite()
    }

    func store(_ bytes: [UInt8]) async {
        guard let memory else { return }
        let start = TimePoint.now
        do {
            let shortage = try await NIOThreadPool.singleton.offload { try memory.write(bytes) }
            if let shortage, disk.shortage == nil {
                configuration.logger.error("\(shortage); the node votes without that file")
            } else if shortage == nil, disk.shortage ?? disk.failure != nil {
                configuration.logger.notice("the memory file can be written again")
            }
            disk.shortage = shortage?.description
            disk.failure = nil
        } catch {
            if disk.failure == nil {
                configuration.logger.error("cannot write the memory file", metadata: ["reason": "\(error)"])
            }
            disk.failure = "\(error)"
        }
        disk.writeTime = .now - start
        disk.triedAt = .now
        metrics.noteWrite(taking: disk.writeTime, isSlow: isDiskSlow)
    }

    /// Whether a write takes longer than a candidacy lasts at first.
    package var isDiskSlow: Bool { disk.writeTime > configuration.member.timing.lease / 10 }
}
