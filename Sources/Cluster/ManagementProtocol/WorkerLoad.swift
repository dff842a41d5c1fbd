package import BINFormats

/// The signs that a server handles its SIP messages, at one moment (MI-23). Reading them sends no SIP.
package struct WorkerLoad: Equatable, Sendable {
    /// The sockets of which no worker was idle in the last second, with the names of ``ServerProcesses``.
    package let saturated: Set<String>
    /// The sockets of which a worker was both busy and idle in the last second. Such a worker reads its socket.
    package var working: Set<String> = []
    /// The bytes that wait in all sockets of UDP.
    package let waitingBytes: Int64
    /// The same for each socket, with the names of ``ServerProcesses``; empty if only the sum is known.
    package let waiting: [String: Int64]
    /// The number of SIP messages that the workers have read.
    package let messages: Int64

    package init(saturated: Set<String>, waitingBytes: Int64, waiting: [String: Int64] = [:], messages: Int64) {
        self.saturated = saturated
        self.waitingBytes = waitingBytes
        self.waiting = waiting
        self.messages = messages
    }

    /// Returns nil if the server keeps no such statistics.
    /// - Parameter unplaced: the waiting bytes whose sockets are unknown.
    package init?(
        statistics result: JSONValue?, of processes: ServerProcesses, waiting: [String: Int64] = [:],
        unplaced: Int64 = 0
    ) {
        guard case .object(let members)? = result, let requests = result?["core:rcv_requests"]?.integer else {
            return nil
        }
        // The load is a percentage that is rounded down.
        let percentages = Dictionary(members.map { ($0.name, $0.value.integer ?? 0) }) { $1 }
        let loads = processes.workers.mapValues { ids in ids.map { percentages["load:load-proc-\($0)"] ?? 0 } }
        let saturated = loads.filter { !$1.isEmpty && $1.allSatisfy { $0 >= 99 } }
        self.init(
            saturated: Set(saturated.keys), waitingBytes: waiting.values.reduce(unplaced, &+), waiting: waiting,
            messages: requests &+ (result?["core:rcv_replies"]?.integer ?? 0))
        working = Set(loads.filter { $1.contains { $0 > 0 && $0 < 99 } }.keys)
    }
}
