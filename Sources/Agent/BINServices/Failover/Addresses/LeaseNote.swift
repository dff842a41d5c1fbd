import LibC
import Scheduling

/// The file in which a process under systemd notes how long its leases last.
///
/// After a crash, no other host can take an address before its lease has ended. So the stop command leaves it that long.
struct LeaseNote: Sendable {
    private let file: WholeFile

    /// - Parameter folder: one that is not on a disk, and that ends with the service; nil for none.
    init?(in folder: String? = environmentVariable("RUNTIME_DIRECTORY")) {
        guard let folder else { return nil }
        file = WholeFile("\(folder)/leases")
    }

    /// Notes each renewal, until the task is cancelled. A failed write only makes the note too short.
    /// - Parameter remaining: returns the shortest rest of the leases; nil without a lease.
    func keep(every period: Duration, _ remaining: @Sendable () async -> Duration?) async {
        var noted = TimePoint.now
        repeat {
            let (now, moment) = (TimePoint.now, BootClock.now)
            guard let rest = await remaining(), now + rest > noted + period else { continue }
            noted = now + rest
            let line = Array("\(Int64(rest / .milliseconds(1))) \(moment)".utf8)
            await BlockingWork.run { _ in try? file.replace(with: line, mode: 0o600) } ?? ()
        } while (try? await Task.wait(for: period)) != nil
        try? file.remove()
    }

    /// The time for which the leases of the last process still last.
    var rest: Duration {
        let words = String(decoding: (try? file.contents(upTo: 200)) ?? [], as: UTF8.self).split(
            separator: " ", maxSplits: 1)
        guard words.count == 2, let length = UInt32(words[0]), let age = BootClock.since(String(words[1])) else {
            return .zero
        }
        return .milliseconds(max(Int64(length) - age, 0))
    }
}
