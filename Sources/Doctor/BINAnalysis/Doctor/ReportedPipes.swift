import BINCapture
import BINMessages

/// The reports of all shared pipes. Each packet has many pipes, so each of them costs only one look-up.
struct ReportedPipes: Sendable {
    private struct Sender {
        let node: Int32
        var limit: ObservedCluster.PipeLimit
        /// The first algorithm since the node's start, and the reports that have it.
        var algorithm: (number: Int32, reports: Attempts)?
        var hasSeveralAlgorithms = false

        mutating func note(_ pipe: PipeEntry, at time: CaptureTime) {
            if limit.limit != pipe.limit { (limit.limit, limit.since) = (pipe.limit, time) }
            limit.lastReport = time
            if algorithm == nil {
                algorithm = (pipe.algorithm, Attempts(at: time))
            } else if algorithm?.number == pipe.algorithm {
                algorithm?.reports.add(time)
            } else {
                hasSeveralAlgorithms = true
            }
        }
    }

    private struct Pipe {
        var senders: [Sender] = []
        var load = PipeLoad()

        mutating func note(_ pipe: PipeEntry, _ link: NodePair, at time: CaptureTime) {
            let index = senders.firstIndex { $0.node == link.from } ?? senders.count
            if index == senders.count {
                guard index < ClustererLimits.nodes else { return }
                senders.append(Sender(node: link.from, limit: .init(limit: pipe.limit, since: time, lastReport: time)))
            }
            senders[index].note(pipe, at: time)
            load.note(pipe, link, at: time)
        }
    }

    private var pipes: [String: Pipe] = [:]

    /// The limit that each node has for each pipe.
    var limits: [String: [Int32: ObservedCluster.PipeLimit]] {
        pipes.mapValues { Dictionary(uniqueKeysWithValues: $0.senders.lazy.map { ($0.node, $0.limit) }) }
    }

    /// The latest lasting overload of each pipe, by name.
    var overloads: [(name: String, overload: PipeLoad.Overload)] {
        pipes.compactMap { name, pipe in pipe.load.lasting.map { (name, $0) } }.sorted { $0.name < $1.name }
    }

    mutating func note(_ pipe: PipeEntry, named name: String, _ link: NodePair, at time: CaptureTime) {
        guard pipes.count < ClusterObserver.limit || pipes[name] != nil else { return }
        pipes[name, default: Pipe()].note(pipe, link, at: time)
    }

    mutating func forgetAlgorithms(of node: Int32) {
        for position in Array(pipes.indices) {
            guard let index = pipes.values[position].senders.firstIndex(where: { $0.node == node }) else { continue }
            pipes.values[position].senders[index].algorithm = nil
            pipes.values[position].senders[index].hasSeveralAlgorithms = false
        }
    }

    /// Returns the settings with the algorithms in which nodes differ. A node with several may have been changed.
    func addingAlgorithms(to settings: NodeSettings) -> NodeSettings {
        var settings = settings
        for (name, pipe) in pipes where !pipe.senders.contains(where: \.hasSeveralAlgorithms) {
            let first = pipe.senders.lazy.compactMap(\.algorithm).first?.number
            guard pipe.senders.contains(where: { $0.algorithm?.number ?? first != first }) else { continue }
            for sender in pipe.senders {
                guard let (number, reports) = sender.algorithm else { continue }
                let value = PipeAlgorithm(rawValue: number)?.scriptName ?? "none"
                settings.set(value, of: .pipe(name), on: sender.node, reports)
            }
        }
        return settings
    }
}
