package import BINMessages
package import BINWire

// A candidate or an owner counts the answers of the voters (GS-33, GS-60).

extension FlagState {
    /// The number of requests in ``sent``. They cover at least twelve leases.
    static let mostSent = 128

    var isSlow: Bool { answerTime > timing.step }
    var candidacyTime: Int64 { isSlow ? (answerTime + timing.step).multiplied(by: 2) : timing.step }

    /// - Parameter quorums: the quorums that the voter names; nil if it does not know about changes of voters.
    package mutating func takeAnswer(
        _ outcome: GossipMessage.LeaseOutcome, _ highestFence: UInt64, quorums: [Quorum]? = nil, sequence: Int32,
        from voter: Int32, at now: Instant, random: inout SeededRandom
    ) {
        expire(at: now, &random)
        guard isLent, addressees.contains(voter) else { return }
        if electorate?.isLatePoll(sequence) == true { return }
        let (isPoll, age) = (sequence == electorate?.poll, self.sequence &- sequence)
        let index = requests.firstIndex { $0.sequence == sequence }
        let isLesson = !isReady && firstQuestion.map { (0...Swift.max(0, self.sequence &- $0)).contains(age) } == true
        if heldFence == nil, let asked = sent.last(where: { $0.sequence == sequence }) {
            answerTime = Swift.max(answerTime, now.nanoseconds.subtractingClamped(asked.at))
            if index == nil, outcome == .granted { lateVoters.insert(voter) }
        }
        guard isPoll || isLesson || index != nil else { return }
        hear(highestFence, at: now)
        if let quorums {
            electorate?.address(quorums)
        } else if let caution = electorate?.caution, caution.voters.contains(voter), electorate?.add([caution]) == true
        {
            effects.append(.store)
        }
        if isPoll {
            if let quorums { electorate?.takePollAnswer(quorums, isReady: outcome != .notReady, from: voter) }
        } else if isLesson {
            learn(outcome, quorums, from: voter, at: now, &random)
        } else if let index {
            if outcome == .granted, !requests[index].grants.contains(voter) { requests[index].quorums += quorums ?? [] }
            count(outcome, of: voter, for: index, at: now)
            if outcome != .granted, heldFence == nil {
                judge(requests[index], refusedBy: voter, outcome == .refused ? highestFence : 0, at: now, &random)
            }
        }
    }

    /// Ends a candidacy that a refusal has made hopeless.
    private mutating func judge(
        _ request: Request, refusedBy voter: Int32, _ highestFence: UInt64, at now: Instant,
        _ random: inout SeededRandom
    ) {
        if highestFence >= request.fence, !precedes(voter, node), failures % 4 < 3 {
            // The voter has heard of a higher number. The node asks again at once, with one that is higher still.
            withdraw(at: now, &random)
            askAt = now.nanoseconds
        } else if configuration.electors.count(where: { request.refusals[$0] == nil }) < configuration.majority {
            noteSetback(missingVotes)
            withdraw(at: now, &random)
        } else if highestFence >= request.fence {
            // This voter never grants the number, so a long candidacy could only block the others.
            candidacyStart = .min
        }
    }

    private mutating func learn(
        _ outcome: GossipMessage.LeaseOutcome, _ quorums: [Quorum]?, from voter: Int32, at now: Instant,
        _ random: inout SeededRandom
    ) {
        learned.insert(voter)
        electorate?.add(quorums ?? [])
        if quorums != nil, outcome != .notReady { hasLearnedQuorums = true }
        guard hasLearnedEnough else { return }
        isReady = true
        effects.append(.store)
        askAt = now.nanoseconds.adding(turn(&random))
    }

    private var hasLearnedEnough: Bool {
        guard let electorate else { return learned.count + 1 >= configuration.majority }
        // Voters that have all just started cannot know what the silent ones rely on (GS-57).
        return (hasLearnedQuorums ? electorate.own : electorate.caution).isMet(by: learned.union([node]))
    }

    private func isGranted(_ request: Request) -> Bool {
        guard let electorate else { return request.grants.count >= configuration.majority }
        func isMet(_ quorum: Quorum) -> Bool { quorum.isMet(by: request.grants) }
        return isMet(electorate.own) && electorate.earlier.allSatisfy(isMet) && request.quorums.allSatisfy(isMet)
    }

    /// Whether a node can own the flag and is preferred to another one.
    func precedes(_ first: Int32, _ second: Int32) -> Bool {
        guard let rank = rank(first) else { return false }
        return rank < self.rank(second) ?? .max
    }

    mutating func count(_ outcome: GossipMessage.LeaseOutcome, of voter: Int32, for index: Int, at now: Instant) {
        guard outcome == .granted else {
            requests[index].refusals[voter] = outcome
            return
        }
        requests[index].grants.insert(voter)
        let request = requests[index]
        guard isGranted(request), !awaitsObjection(to: request, at: now) else { return }
        let until = request.sentAt.adding(timing.ownership)
        // A first lease must last until the answers to the next requests.
        guard until > now.nanoseconds.adding(heldFence == nil ? timing.renewal + timing.step : 0) else {
            lateVoters.insert(voter)
            return
        }
        requests.removeFirst(index + 1)
        lateVoters = []
        heldUntil = Swift.max(heldUntil ?? until, until)
        if requests.isEmpty { askAt = request.sentAt.adding(timing.renewal) }
        guard heldFence == nil else { return }
        heldFence = request.fence
        (failures, answerTime, sent) = (0, 0, [])
        effects += [.storeLater, .acquired(fence: request.fence)]
    }

    // MARK: Setbacks

    /// The answer of each voter that has not granted the pending requests in time.
    var missingVotes: LeaseSetback.Cause {
        let quorums = (electorate?.all ?? []) + requests.flatMap(\.quorums)
        var answers: [Int32: LeaseSetback.Answer] = [:]
        for voter in configuration.electors + quorums.flatMap(\.voters) {
            let latest = requests.last { $0.grants.contains(voter) || $0.refusals[voter] != nil }
            if let refusal = latest?.refusals[voter] {
                answers[voter] = refusal == .notReady ? .notReady : .refused
            } else if lateVoters.contains(voter) {
                answers[voter] = .late
            } else if latest == nil {
                answers[voter] = .silent
            }
        }
        return .votes(answers)
    }

    mutating func noteSetback(_ cause: LeaseSetback.Cause) {
        setback = LeaseSetback(number: (setback?.number ?? 0) &+ 1, wasOwner: heldFence != nil, cause: cause)
        lateVoters = []
    }
}
