import LibC
import Scheduling

/// The time since the boot of the machine. It tells how long no agent ran, whatever the wall clock did.
package enum BootClock {
    private static let boot = String(
        decoding: (try? WholeFile("/proc/sys/kernel/random/boot_id").contents(upTo: 64))?.prefix(36) ?? [],
        as: UTF8.self)

    /// A text that changes with each boot. A container shares the kernel's boot, but systemd writes a file at its own one.
    package static let bootOfSystem =
        boot + (WholeFile("/run/systemd/container").modificationTime.map { " \($0)" } ?? "")

    private static let bootTime: TimePoint = {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return .system - .seconds(time.tv_sec) - .nanoseconds(time.tv_nsec)
    }()

    private static var milliseconds: Int64 { Int64((TimePoint.now - bootTime) / .milliseconds(1)) }

    /// The present moment as a text: the id of the boot, and the milliseconds since.
    package static var now: String { "\(boot) \(milliseconds)" }

    /// Returns the milliseconds since a moment; nil if it belongs to another boot.
    package static func since(_ moment: String?) -> Int64? {
        guard let words = moment?.split(separator: " "), words.count == 2, words[0] == boot, let then = Int64(words[1]),
            case let now = milliseconds, (0...now).contains(then)
        else { return nil }
        return now - then
    }
}
