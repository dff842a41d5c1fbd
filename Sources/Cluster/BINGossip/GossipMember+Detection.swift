import BINMessages

extension GossipMember {
    /// Watches the present members that follow this node on the hash ring. Each member thus has the same number of
    /// watchers (GS-22).
    private mutating func refreshWatches() {
        guard watchedVersion != table.presenceVersion else { return }
        watchedVersion = table.presenceVersion
        let nodes = table.successors(of: configuration.node, count: configuration.limits.watches)
        watches = nodes.map { node in
            watches.first { $0.node == node } ?? ArrivalWatch(node, interval: intervalSeconds, at: now.nanoseconds)
        }
    }

    mutating func requestHeartbeats() {
        refreshWatches()
        if watches.allSatisfy({ $0.phase == .heard }) { health.improve() }
        for index in watches.indices {
            guard let slot = table.slot(of: watches[index].node) else { continue }
            requestHeartbeat(of: slot, takeSequence())
        }
    }

    mutating func requestHeartbeat(of slot: Int, _ sequence: Int32, isStream: Bool = false) {
        let record = table.records[slot]
        var request = HeartbeatRequest()
        (request.sequence, request.generation) = (sequence, record.generation)
        (request.incarnation, request.status) = (record.standing.incarnation, record.standing.status.rawValue)
        send(.heartbeatRequest(request), toMember: slot, isStream: isStream)
    }

    mutating func judgeWatches(isRound: Bool) {
        for index in watches.indices {
            guard let slot = table.slot(of: watches[index].node), table.records[slot].isPresent else { continue }
            switch watches[index].phase {
            case .heard:
                guard
                    watches[index].isSilent(
                        at: now.nanoseconds, deviations: silenceDeviations, interval: intervalSeconds,
                        patience: health.patience)
                else { continue }
                watches[index].phase = .probing(since: now.nanoseconds, rounds: 1, denials: 0)
                askHelpers(index)
                // Repeats the request over TCP. Otherwise, lost datagrams could cause a false suspicion.
                requestHeartbeat(of: slot, takeSequence(), isStream: true)
            case .probing(let since, let rounds, let denials):
                guard now.nanoseconds >= since.adding(probeTimeout) else { continue }
                if rounds < 2 {
                    watches[index].phase = .probing(since: now.nanoseconds, rounds: rounds + 1, denials: denials)
                    askHelpers(index)
                    continue
                }
                // If none of the members that were asked for help answered, this node itself may be cut off.
                if denials == 0, table.presentCount > 2 { health.worsen() }
                watches[index].phase = .suspected(since: now.nanoseconds)
                let incarnation = table.records[slot].standing.incarnation
                setStanding(Standing(.suspected, incarnation: incarnation), of: slot)
                requestHeartbeat(of: slot, takeSequence())
            case .suspected(let since):
                let record = table.records[slot]
                if record.standing.status == .alive {
                    // This node learned from another member that the suspected member is alive.
                    watches[index].heard(at: now.nanoseconds)
                    continue
                }
                let suspicion = Double(configuration.timing.suspicion.wholeNanoseconds) * health.patience
                if Double(now.nanoseconds.subtractingClamped(since)) >= suspicion {
                    setStanding(Standing(.down, incarnation: record.standing.incarnation), of: slot)
                } else if isRound {
                    askHelpers(index)
                }
            }
        }
    }

    private mutating func askHelpers(_ index: Int) {
        let node = watches[index].node
        let sequence = takeSequence()
        watches[index].probeSequence = sequence
        var request = ProbeRequest()
        (request.sequence, request.node) = (sequence, node)
        var asked: Set<Int> = []
        for _ in 0..<(2 * configuration.limits.helpers) {
            guard asked.count < configuration.limits.helpers,
                let slot = randomMember(where: { $0.isPresent && $0.node != node })
            else { return }
            guard asked.insert(slot).inserted else { continue }
            send(.probeRequest(request), toMember: slot, isStream: false)
        }
    }

    // MARK: Heartbeats and probes

    mutating func take(_ request: HeartbeatRequest, _ origin: Origin) {
        if request.generation != 0, let status = MemberStatus(rawValue: request.status) {
            meetOwn(
                Knowledge(
                    node: configuration.node, generation: request.generation, version: 0,
                    standing: Standing(status, incarnation: request.incarnation)))
        }
        var heartbeat = Heartbeat()
        heartbeat.sequence = request.sequence
        (heartbeat.generation, heartbeat.incarnation) = (generation, own.standing.incarnation)
        answer(.heartbeat(heartbeat), to: origin)
    }

    mutating func take(_ heartbeat: Heartbeat, _ origin: Origin) {
        guard let slot = table.slot(of: origin.node) else { return }
        confirm(slot, heartbeat.generation, heartbeat.incarnation)
        guard heartbeat.generation >= table.records[slot].generation else { return }
        if let index = watches.firstIndex(where: { $0.node == origin.node }),
            heartbeat.sequence &- watches[index].heartbeatSequence > 0
        {
            watches[index].heartbeatSequence = heartbeat.sequence
            watches[index].heartbeat(at: now.nanoseconds, interval: intervalSeconds)
        }
        for errand in errands where errand.sequence == heartbeat.sequence && errand.node == origin.node {
            report(errand, heartbeat)
        }
        errands.removeAll { $0.sequence == heartbeat.sequence && $0.node == origin.node }
    }

    /// Marks a member as alive, after it answered this node or another member.
    private mutating func confirm(_ slot: Int, _ generation: Int32, _ incarnation: Int32) {
        let record = table.records[slot]
        if generation == record.generation {
            setStanding(Standing(.alive, incarnation: incarnation), of: slot)
        } else if generation > record.generation {
            // The member has restarted, so its new state must be fetched.
            beginExchange(with: slot, isStream: false)
        }
    }

    mutating func take(_ request: ProbeRequest, _ origin: Origin) {
        guard table.slot(of: origin.node) != nil else { return }
        guard errands.count < 64, request.node != configuration.node, let slot = table.slot(of: request.node) else {
            var result = ProbeResult()
            (result.sequence, result.node) = (request.sequence, request.node)
            if request.node == configuration.node {
                (result.isReached, result.generation) = (1, generation)
                result.incarnation = own.standing.incarnation
            }
            answer(.probeResult(result), to: origin)
            return
        }
        let errand = Errand(
            asker: origin.node, askerSequence: request.sequence, node: request.node, sequence: takeSequence(),
            until: now.nanoseconds.adding(probeTimeout / 4 * 3))
        errands.append(errand)
        requestHeartbeat(of: slot, errand.sequence)
    }

    mutating func runErrands() {
        guard !errands.isEmpty else { return }
        for errand in errands where errand.until <= now.nanoseconds { report(errand, nil) }
        errands.removeAll { $0.until <= now.nanoseconds }
    }

    /// Sends the result of a probe to the member that asked for it.
    /// - Parameter heartbeat: the answer of the probed node; nil if it did not answer.
    private mutating func report(_ errand: Errand, _ heartbeat: Heartbeat?) {
        guard let slot = table.slot(of: errand.asker) else { return }
        var result = ProbeResult()
        (result.sequence, result.node, result.isReached) = (errand.askerSequence, errand.node, heartbeat == nil ? 0 : 1)
        (result.generation, result.incarnation) = (heartbeat?.generation ?? 0, heartbeat?.incarnation ?? 0)
        send(.probeResult(result), toMember: slot, isStream: false)
    }

    mutating func take(_ result: ProbeResult) {
        guard let index = watches.firstIndex(where: { $0.node == result.node }),
            watches[index].probeSequence == result.sequence, let slot = table.slot(of: result.node)
        else { return }
        if result.isReached != 0 {
            confirm(slot, result.generation, result.incarnation)
            if result.generation >= table.records[slot].generation { watches[index].heard(at: now.nanoseconds) }
        } else if case .probing(let since, let rounds, let denials) = watches[index].phase {
            watches[index].phase = .probing(since: since, rounds: rounds, denials: denials + 1)
        }
    }
}
