import BINHealing
import BINManagement
import BINMember
import BINServices
import BINStore
import BINTransport
import NIOPosix
import Scheduling
import ServiceLifecycle

/// Keeps the log of a healer in the agent's folder.
struct LedgerSaver: Sendable {
    private struct OpenLog: Sendable {
        let file: LedgerFile
        let identity: FileIdentity
    }

    private let run: HealingRun
    private let path: String
    /// Whether a write has shown that the file is damaged.
    private let isDamaged = SharedValue(false)

    /// The shortest time between two writes.
    private static let pause = Duration.milliseconds(200)

    private var thread: HealerThread { run.thread }
    private var journal: SharedValue<RepairJournal> { run.service.journal }
    private var files: AgentFiles { run.service.common.files }

    /// Creates the healer of a run, with the log of an earlier process if that can be read.
    /// - Returns: the work that saves the log until it is cancelled; nil without a folder.
    static func start(_ run: HealingRun) async throws -> (@Sendable () async throws -> Void)? {
        let (service, place) = (run.service, run.place)
        let empty = Healer(run.settings, run.packets, run: .random(in: 1 ... .max), at: run.thread.clock.now)
        let saver = service.common.files.path(of: "agent-\(place.cluster)-\(place.node).db").map {
            LedgerSaver(run: run, path: $0)
        }
        var first: Result<OpenLog, any Error>?
        var healer = empty
        if let saver {
            do {
                let (log, restored) = try await BlockingWork.run { try saver.restore(empty, $0) }
                (first, healer) = (.success(log), restored)
            } catch {
                first = .failure(error)
            }
        }
        try await run.thread.replace { [healer] _ in healer }
        service.state.act { $0.place = place }
        service.serverStart.update { $0.text = nil }
        guard let saver, let first else { return nil }
        let duty = Duty(
            .healingLog, instance: service.rank, in: service.common.failing, open: saver.reopen, use: saver.use
        ).after(first)
        return {
            try await duty.run()
            // A shutdown ends the duty a moment before it cancels the run, which must not begin anew.
            try await Alarm().wait()
        }
    }

    /// Opens the file, and gives a healer its log. A damaged file is set aside, and the healer stays empty. This blocks.
    private func restore(_ empty: Healer, _ work: BlockingWork) throws -> (OpenLog, Healer) {
        var healer = empty
        let log = try replacingDamage { () throws(LedgerFile.Failure) in
            let (file, repairs) = try Self.open(path, for: &healer) { work.isCancelled }
            if run.service.rank == 0 { journal.act { $0.restore(repairs) } }
            return file
        }
        return (log, healer)
    }

    /// Opens the file for a healer that runs already. The next write replaces the log in it.
    @Sendable private func reopen() async throws -> OpenLog {
        let log = try await BlockingWork.run { _ in
            try replacingDamage { () throws(LedgerFile.Failure) in try LedgerFile(path: path) }
        }
        try await thread.act { healer, _ in healer.markAllUnsaved() }
        return log
    }

    private func replacingDamage(_ open: () throws(LedgerFile.Failure) -> LedgerFile) throws -> OpenLog {
        try files.claim()
        files.review(path, isDamaged: isDamaged.act { exchange(&$0, with: false) })
        let file: LedgerFile
        do throws(LedgerFile.Failure) { file = try open() } catch {
            guard error.isDamage else { throw error }
            guard files.review(path, isDamaged: true) else { throw error }
            run.output.complain("warning: \(error); the agent has renamed it, and heals without it")
            file = try LedgerFile(path: path)
        }
        return OpenLog(file: file, identity: FileIdentity(path))
    }

    /// Leaves the healer as it is, unless the whole log can be read. The log may have the packets of another release,
    /// because each shows its own layout.
    static func open(_ path: String, for healer: inout Healer, isCancelled: @escaping () -> Bool = { false })
        throws(LedgerFile.Failure) -> (file: LedgerFile, repairs: [String])
    {
        let file = try LedgerFile(path: path)
        let (values, repairs) = try file.read()
        guard !values.isEmpty else { return (file, repairs) }
        var failure: LedgerFile.Failure?
        let batches = sequence(state: Int64(0)) { position -> LedgerBatch? in
            do throws(LedgerFile.Failure) {
                guard !isCancelled() else { throw LedgerFile.Failure("\(path): the reading was cancelled") }
                return try file.batch(after: &position).map(LedgerBatch.init)
            } catch {
                failure = error
                return nil
            }
        }
        var restored = healer
        guard let memory = HealerMemory(values),
            restored.restore(memory, batches: batches, downtime: BootClock.since(values["boot"]))
        else {
            throw LedgerFile.Failure("\(path) is damaged: a part of the log cannot be read", isDamage: true)
        }
        if let failure { throw failure }
        healer = restored
        return (file, repairs)
    }

    /// After a failure, the file keeps an earlier state. A restarted agent treats the unsaved changes as missed.
    @Sendable private func use(_ log: OpenLog) async throws {
        let tasks: [@Sendable () async throws -> Void] = [
            { try await save(to: log.file) }, { try await log.identity.watch() },
        ]
        do { try await race(tasks) } catch {
            isDamaged.act { $0 = (error as? LedgerFile.Failure)?.isDamage == true }
            throw error
        }
    }

    /// Writes the changes at once, and after the ticks of the healer, until the task is cancelled.
    private func save(to file: LedgerFile) async throws {
        let ticks = run.alarmAfterTicks()
        ticks.ring()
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
                return try await write(to: file, after: saved)
            }
            saved = try await writing.value
        }
        throw CancellationError()
    }

    /// Writes what the file lacks, and returns the values that it has then.
    private func write(to file: LedgerFile, after saved: HealerMemory?) async throws -> HealerMemory? {
        let taken = try await thread.act { healer, _ in (healer.takeUnsaved(), BootClock.now) }
        guard let ((memory, batch), moment) = taken else { return saved }
        let repairs = run.service.rank == 0 ? journal.act { $0.unsavedLines } : []
        guard !batch.isEmpty || !repairs.isEmpty || saved.map(memory.isAhead) != false else { return saved }
        let values = memory.values.merging(["release": "\(run.place.release)", "boot": moment]) { $1 }
        try await HealingService.worker.offload {
            try file.write(values, batch: batch.isEmpty ? nil : (batch.forgotten, batch.entries), keeps: batch.keeps)
            if !repairs.isEmpty { try file.append(repairs: repairs, keeping: RepairJournal.limit) }
        }
        journal.act { $0.noteSaved(repairs.count) }
        return memory
    }
}
