import BINMessages
import BINWire

/// The neighbours that have answered pings lately. Many hosts answer none, so silence means something only from these.
struct PingRecord: Sendable {
    private var sent: [IPAddress: Instant] = [:]
    private var echoes: [IPAddress: Instant] = [:]
    private var chosenAt: Instant?

    /// The time between two choices, and the time between two pings to one neighbour.
    private static let period = (choice: Duration.seconds(1), ping: Duration.seconds(30))
    /// The time for which an echo counts. It also ends the doubt about a neighbour that has begun to filter pings.
    private static let memory = Duration.seconds(120)
    /// The maximum number of pings per period, because each phone of a large network is a neighbour.
    private static let mostPinged = 16

    func isDue(at now: Instant) -> Bool { chosenAt.map { $0.advanced(by: Self.period.choice) <= now } ?? true }

    mutating func choose(among neighbours: some Collection<IPAddress>, at now: Instant) -> [IPAddress] {
        chosenAt = now
        sent = sent.filter { now < $0.value.advanced(by: Self.period.ping) }
        let chosen = Array(neighbours.filter { sent[$0] == nil }.prefix(Self.mostPinged - sent.count))
        for neighbour in chosen { sent[neighbour] = now }
        return chosen
    }

    mutating func noteEcho(from neighbour: IPAddress, at now: Instant) {
        echoes = echoes.filter { latestEcho(of: $0.key, at: now) != nil }
        echoes[neighbour] = now
    }

    /// The neighbours that were pinged lately, the latest first.
    var pinged: [IPAddress] { sent.sorted { $1.value < $0.value }.map(\.key) }

    mutating func forget(_ neighbour: IPAddress) { echoes[neighbour] = nil }

    /// Returns when the latest ping with an echo was sent.
    func latestEcho(of neighbour: IPAddress, at now: Instant) -> Instant? {
        echoes[neighbour].flatMap { now < $0.advanced(by: Self.memory) ? $0 : nil }
    }
}
