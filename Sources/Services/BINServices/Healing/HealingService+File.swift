import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINStore
import BINTransport
import NIOPosix
import Scheduling

// The log of a healer in the agent's folder.

extension HealingService {
    /// Creates the healer, with the log of an earlier process. Returns nil if the log stays in memory.
    func start(at place: Place, _ packets: RecordPackets, _ output: any EventOutput) async throws -> LedgerFile? {
        var settings = Healer.Settings(node: place.node)
        (settings.kinds, settings.writes) = (place.kinds.map(\.healed) + [.gateway], self.settings.mode == .on)
        settings.removalShare = Int(self.settings.removalLimit)
        settings.restore = self.settings.restore
        let opened = SharedValue<Result<LedgerFile?, StoreFailure>>(.success(nil))
        try await thread.replace { [settings, folder, journal] now in
            var healer = Healer(settings, packets, run: .random(in: 1 ... .max), at: now)
            guard let path = folder.map({ "\($0)/agent-\(place.cluster)-\(place.node).db" }) else { return healer }
            let result = Result { () throws(StoreFailure) -> LedgerFile? in
                let (file, repairs) = try Self.open(path, for: &healer) { output.complain($0) }
                journal.act { $0.restore(repairs) }
                return file
            }
            opened.act { $0 = result }
            return healer
        }
        state.act { ($0.place, $0.serverStart.text, $0.fileFailure) = (place, nil, nil) }
        do { return try opened.act { $0 }.get() } catch {
            note(error, output)
            return nil
        }
    }

    /// - Parameter warn: learns that the log in the file is given up.
    static func open(_ path: String, for healer: inout Healer, warn: (String) -> Void) throws(StoreFailure) -> (
        file: LedgerFile, repairs: [String]
    ) {
        let file = try LedgerFile(path: path)
        let (values, repairs) = try file.read()
        guard !values.isEmpty else { return (file, repairs) }
        // The packets of another release are of no use after an upgrade. The first batch then replaces the log.
        if let former = values["release"].flatMap({ Release($0) }), !healer.packets.accepts(former) {
            warn(
                "the log of changes begins anew, because the packets of \(healer.packets.release) differ from those of "
                    + "\(former); phones and calls of that time cannot be restored from it")
            return (file, repairs)
        }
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
    private func note(_ failure: StoreFailure?, _ output: any EventOutput) {
        let former = state.act { exchange(&$0.fileFailure, with: failure?.description) }
        guard former != failure?.description else { return }
        output.complain(
            failure.map { "the log of changes stays in memory: \($0)" } ?? "the log of changes is saved again")
    }

    /// Writes the changes five times a second, until the task is cancelled. After a failure, it writes the whole log.
    func save(to file: LedgerFile, _ release: Release, _ own: OwnHost, _ output: any EventOutput) async throws {
        var saved: HealerMemory?
        var isLast = false
        while !isLast {
            isLast = (try? await Task.wait(for: .milliseconds(200))) == nil
            let start = TimePoint.now
            // A task of its own is not cancelled, so no batch is lost between the healer and the file.
            let writing = Task(executorPreference: Current.executor) { [self, saved, isLast] in
                if isLast, (try? await own.server?.client.start(within: .milliseconds(500))) != nil {
                    try await thread.act { healer, _ in healer.noteExit() }
                }
                return try await write(to: file, release, after: saved)
            }
            do {
                saved = try await writing.value
                note(nil, output)
            } catch let failure as StoreFailure {
                // The file keeps an earlier state. The next process takes the rest for a gap.
                note(failure, output)
                try await thread.act { healer, _ in healer.markAllUnsaved() }
                try await Task.wait(for: max(.seconds(2), (.now - start) * 10))
            }
        }
        throw CancellationError()
    }

    /// Writes what the file lacks, and returns the values that it has then.
    private func write(to file: LedgerFile, _ release: Release, after saved: HealerMemory?) async throws
        -> HealerMemory?
    {
        let taken = try await thread.act { healer, _ in (healer.takeUnsaved(), BootClock.now) }
        guard let ((memory, batch), moment) = taken else { return saved }
        let repairs = journal.act { $0.unsavedLines }
        guard !batch.isEmpty || !repairs.isEmpty || saved.map(memory.isAhead) != false else { return saved }
        let values = memory.values.merging(["release": "\(release)", "boot": moment]) { $1 }
        try await Self.worker.offload {
            try file.write(values, batch: batch.isEmpty ? nil : (batch.forgotten, batch.entries), keeps: batch.keeps)
            if !repairs.isEmpty { try file.append(repairs: repairs, keeping: RepairJournal.limit) }
        }
        journal.act { $0.noteSaved(repairs.count) }
        return memory
    }
}
