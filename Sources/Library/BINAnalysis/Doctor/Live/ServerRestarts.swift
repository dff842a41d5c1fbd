import BINCapture
import ManagementProtocol

/// Finds the restarts of a server by its uptime. The observed traffic does not always include the first updates of a new run.
struct ServerRestarts: Sendable {
    /// The time for which a restart counts, in seconds.
    static let period = 600.0

    private(set) var times: [CaptureTime] = []
    private var latest: (number: Int32, age: Double, time: CaptureTime)?

    /// Returns whether the server has restarted since its former examination.
    mutating func note(_ examination: ServerExamination, at time: CaptureTime) -> Bool {
        guard let age = examination.age.map(Double.init), age >= 0, examination.number != latest?.number,
            let former = exchange(&latest, with: (examination.number, age, time))
        else { return false }
        let elapsed = time.seconds(since: former.time)
        // The margin allows for examinations that arrive late through another agent.
        guard age < former.age || age <= elapsed && former.age + elapsed - age > 5 else { return false }
        if age < Self.period { times = times.suffix(15) + [time.adding(seconds: -age)] }
        return true
    }
}
