import BINCapture
import ManagementProtocol

/// The restarts that the uptime of a server has shown. Its first packets may go where nobody observes them.
struct ServerRestarts: Sendable {
    /// The time for which a restart counts, in seconds.
    static let period = 600.0

    private(set) var times: [CaptureTime] = []
    private var latest: (number: Int32, age: Double, time: CaptureTime)?

    mutating func note(_ examination: ServerExamination, at time: CaptureTime) {
        guard let age = examination.age.map(Double.init), age >= 0, examination.number != latest?.number else { return }
        guard let former = exchange(&latest, with: (examination.number, age, time)) else { return }
        let elapsed = time.seconds(since: former.time)
        // Another agent passes an examination on some seconds late.
        guard age < former.age || age <= elapsed && former.age + elapsed - age > 5, age < Self.period else { return }
        times = times.suffix(15) + [time.adding(seconds: -age)]
    }
}
