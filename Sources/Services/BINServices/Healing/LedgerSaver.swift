import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINStore
import BINTransport
import NIOPosix
import Scheduling

/// Keeps the log of a healer in the agent's folder.
struct LedgerSaver: Sendable {
    private let run: HealingRun
    private let file: LedgerFile

    /// The shortest time between two writes.
    private static let pause = Duration.milliseconds(200)

    private var thread: HealerThread { run.thread }
    private var journal: SharedValue<RepairJournal> { run.service.journal }

    /// Creates the healer of a run, with the log of an earlier process. Returns nil if the log stays in memory.
    init?(starting run: HealingRun) async throws {
        let service = run.service
        let place = run.place
        let opened = SharedValue<Result<LedgerFile?, StoreFailure>>(.success(nil))
        try await run.thread.replace { now in
            var healer = Healer(run.settings, run.packets, run: .random(in: 1 ... .max), at: now)
            guard let path = service.common.folder.map({ "\($0)/agent-\(place.cluster)-\(place.node).db" }) else {
                return healer
            }
            let result = Result { () throws(StoreFailure) -> LedgerFile? in
                let (file, repairs) = try Self.open(path, for: &healer)
                if service.rank == 0 { service.journal.act { $0.restore(repairs) } }
                return file
            }
            opened.act { $0 = result }
            return healer
        }
        service.state.act { state in
            state.place = place
            state.fileFailure = nil
        }
        service.serverStart.update { $0.text = nil }
        do {
            guard let file = try opened.act({ $0 }).get() else { return nil }
            self.file = file
            self.run = run
        } catch {
            Self.note(error, in: run)
            return nil
        }
    }

    /// The log may have the packets of another release, because each shows its own layout.
    static func open(_ path: String, for healer: inout Healer) throws(StoreFailure) -> (
        file: LedgerFile, repairs: [String]
    ) {
        let file = try LedgerFile(path: path)
        let (values, repairs) = try file.read()
        guard !values.isEmpty else { return (file, repairs) }
        var failure: StoreFailure?
        let batches = sequence(state: Int64(0)) { position -> LedgerBatch? in
            do throws(StoreFailure) { return try file.batch(after: &position).map(LedgerBatch.init) } catch {
                failure = error
                return nil
            }
        }
        var restored = healer
        guard let memory = HealerMemory(values),
            restored.restore(memory, batches: batches, downtime: BootClock.since(values["boot"]))
        else {
            throw StoreFailure("\(path) is damaged: a part of the log cannot be read")
        }
        if let failure { throw failure }
        healer = restored
        return (file, repairs)
    }

    /// - Parameter failure: nil if the file is written again.
    private static func note(_ failure: StoreFailure?, in run: HealingRun) {
        let former = run.service.state.act { exchange(&$0.fileFailure, with: failure?.description) }
        guard former != failure?.description else { return }
        run.output.complain(
            failure.map { "the log of changes stays in memory: \($0)" } ?? "the log of changes is saved again")
    }

    /// Writes the changes after the ticks of the healer, until the task is cancelled. After a failure, it writes the whole log.
    func save() async throws {
        let ticks = run.alarmAfterTicks()
        var saved: HealerMemory?
        var start = TimePoint.now
        var isLast = false
        while !isLast {
            isLast = (try? await ticks.wait()) == nil
            if .now < start + Self.pause { isLast = (try? await Task.wait(until: start + Self.pause)) == nil }
            start = .now
            // A task of its own is not cancelled, so no batch is lost between the healer and the file.
            let writing = Task(executorPreference: Current.executor) { [saved, isLast] in
                // After an upgrade, the server that answers has just started, and the next healer goes on.
                let isExit = isLast && run.service.server.value.place == .success(run.place)
                if isExit, (try? await run.local.server?.client.start(within: .milliseconds(500))) != nil {
                    try await thread.act { healer, _ in healer.noteExit() }
                }
                return try await write(after: saved)
            }
            do {
                saved = try await writing.value
                Self.note(nil, in: run)
            } catch let failure as StoreFailure {
                // The file keeps an earlier state. After a restart, the agent treats the unsaved changes as missed.
                Self.note(failure, in: run)
                try await thread.act { healer, _ in healer.markAllUnsaved() }
                try await Task.wait(for: max(.seconds(2), (.now - start) * 10))
            }
        }
        throw CancellationError()
    }

    /// Writes what the file lacks, and returns the values that it has then.
    private func write(after saved: HealerMemory?) async throws
        -> HealerMemory?
    {
        let taken = try await thread.act { healer, _ in (healer.takeUnsaved(), BootClock.now) }
        guard let ((memory, batch), moment) = taken else { return saved }
        let repairs = run.service.rank == 0 ? journal.act { $0.unsavedLines } : []
        guard !batch.isEmpty || !repairs.isEmpty || saved.map(memory.isAhead) != false else { return saved }
        let values = memory.values.merging(["release": "\(run.place.release)", "boot": moment]) { $1 }
        try await HealingService.worker.offload { [file] in
            try file.write(values, batch: batch.isEmpty ? nil : (batch.forgotten, batch.entries), keeps: batch.keeps)
            if !repairs.isEmpty { try file.append(repairs: repairs, keeping: RepairJournal.limit) }
        }
        journal.act { $0.noteSaved(repairs.count) }
        return memory
    }
}
