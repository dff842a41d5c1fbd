import BINCapture
import ManagementProtocol

/// Finds the restarts of a server by its uptime. The observed traffic does not always include the first updates of a new run.
struct ServerRestarts: Sendable {
    /// The time for which a restart counts, in seconds.
    static let period = 600.0

    private(set) var times: [CaptureTime] = []
    /// The latest runs, each from its start to the last reading of its uptime.
    private(set) var runs: [ClosedRange<CaptureTime>] = []
    private var latest: (number: Int32, age: Double, time: CaptureTime)?

    /// Returns whether the server has restarted since its former examination.
    mutating func note(_ examination: ServerExamination, at time: CaptureTime) -> Bool {
        guard let age = examination.age.map(Double.init), age >= 0, examination.number != latest?.number else {
            return false
        }
        let start = time.adding(seconds: -age)
        let hasRestarted = exchange(&latest, with: (examination.number, age, time)).map { former in
            let elapsed = time.seconds(since: former.time)
            // The margin allows for examinations that arrive late through another agent.
            return age < former.age || age <= elapsed && former.age + elapsed - age > 5
        }
        let begin = hasRestarted == false ? runs.popLast()?.lowerBound ?? start : start
        runs = runs.suffix(15) + [min(begin, time)...time]
        if hasRestarted == true, age < Self.period { times = times.suffix(15) + [start] }
        return hasRestarted == true
    }
}
