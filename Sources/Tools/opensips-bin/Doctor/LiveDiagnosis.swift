import BINAnalysis
import BINFormats
import BINNode
import BINProvisioning
import BINQuestions
import BINWeb
import BINWire

/// A diagnosis of live clusters.
struct LiveDiagnosis: Sendable {
    let doctors: [ClusterDoctor]
    let own: Provisioning?
    let seconds: Int
    let json: Bool

    /// Observes the clusters once.
    func look() async throws -> [Diagnosis] {
        if Terminal.standardErrorIsTerminal { Terminal.complain("looking for \(seconds) s") }
        let results = try await interruptible {
            try await doctors.concurrentMap { doctor in
                try await doctor.run {
                    try await doctor.look(for: .seconds(seconds))
                    var result = diagnosis(of: doctor)
                    if doctor.passive != nil, Double(seconds) < LocalLinks.silenceLimit + 5 {
                        result.blindSpots.append(
                            "silent nodes, which show only after \(Int(LocalLinks.silenceLimit) + 5) seconds")
                    }
                    return result
                }
            }
        }
        for doctor in doctors { reportFailures(of: doctor) }
        return results
    }

    private func diagnosis(of doctor: ClusterDoctor) -> Diagnosis {
        var result = Diagnosis(doctor.cluster, own: own)
        result.blindSpots = doctor.blindSpots(of: result.cluster, beside: result.findings)
        guard doctors.count > 1, let id = result.cluster.links.keys.first else { return result }
        result.blindSpots = result.blindSpots.map { "in cluster \(id), \($0)" }
        for index in result.findings.indices { result.findings[index].place.cluster = id }
        return result
    }

    /// Prints why the cluster could not be joined, and which management interfaces did not answer.
    private func reportFailures(of doctor: ClusterDoctor) {
        if let failure = doctor.joinFailure {
            let isObserved = !doctor.cluster.live.servers.isEmpty
            Terminal.complain("\(failure)\(isObserved ? ". The findings come from --mi alone" : "")")
        }
        for (node, error) in doctor.silent.sorted(by: { $0.key < $1.key }) {
            Terminal.complain("cannot read the management interface of node \(node): \(error)")
        }
    }

    /// Observes the clusters until a signal arrives, and prints each finding that appears or ends.
    func watch(publishing site: DoctorSite?) async throws {
        let (looks, looked) = AsyncStream.makeStream(of: Void.self)
        do {
            try await interruptible {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for doctor in doctors {
                        group.addTask {
                            try await doctor.run {
                                try await doctor.look(for: .seconds(seconds))
                                looked.yield()
                                try await compareData(doctor)
                            }
                        }
                    }
                    group.addTask {
                        for await _ in looks.prefix(doctors.count) {}
                        try Task.checkCancellation()
                        try await report(to: site)
                    }
                    try await group.next()
                    group.cancelAll()
                }
            }
        } catch is Interrupted {}
    }

    private func report(to site: DoctorSite?) async throws {
        var watch = FindingWatch()
        var (spots, silent): (Set<String>, [Set<Int32>]?) = ([], nil)
        while true {
            let results = doctors.map(diagnosis)
            guard let cluster = results.first?.cluster else { return }
            let failing = doctors.map { Set($0.silent.keys) }
            if failing != silent { for doctor in doctors { reportFailures(of: doctor) } }
            // Findings must not end only because no server answers any more.
            let isBlind = doctors.contains { $0.passive != nil && $0.cluster.live.servers.isEmpty }
            let events = watch.update((isBlind ? watch.findings : []) + results.flatMap(\.findings), at: cluster.end)
            site?.update(watch.findings, of: cluster)
            for event in events { show(event) }
            if silent == nil, events.isEmpty, !json, !isBlind, cluster.runningNodes > 0 {
                Terminal.write("\(results.healthySummary.printableLines)\n")
            }
            for spot in results.blindSpots where !spots.contains(spot) { Terminal.complain(notChecked: spot) }
            (spots, silent) = (Set(results.blindSpots), failing)
            try await Task.sleep(for: .seconds(2))
        }
    }

    private func show(_ event: FindingWatch.Event) {
        switch event {
        case .found(let finding):
            Terminal.write(
                json
                    ? JSONValue.object([("event", "found"), ("finding", finding.json)]).text + "\n"
                    : "found: " + finding.lines.joined(separator: "\n") + "\n\n")
        case .over(let finding):
            Terminal.write(
                json
                    ? JSONValue.object([("event", "over"), ("finding", finding.json)]).text + "\n"
                    : "over: \(finding.rule): \(finding.summary.printable)\n\n")
        }
    }

    /// Compares the data of the nodes every ten minutes.
    private func compareData(_ doctor: ClusterDoctor) async throws {
        while true {
            try await Task.sleep(for: .seconds(600))
            try await doctor.compareData()
        }
    }
}
