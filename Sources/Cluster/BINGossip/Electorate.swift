import BINMessages

/// The voters of a flag while their list changes, as one node knows them (GS-55 to GS-59).
///
/// A lease needs a majority of each list that may still be in force, as in the joint consensus of Raft. Raft spreads the
/// lists in its log. Here, each voter names them in each answer.
package struct Electorate: Sendable {
    /// The voters of this node's configuration.
    let own: Quorum
    /// The other quorums that a node may still rely on.
    package private(set) var earlier: [Quorum] = []
    /// The nodes to which requests go, in ascending order: the voters of all quorums that this node has heard of.
    private(set) var addressees: [Int32]

    /// The number of the latest poll, and the lists of the voters that answered it.
    private(set) var poll: Int32
    private var answers: [Int32: (quorums: [Quorum], isReady: Bool)] = [:]
    private var pollAt: Int64
    /// The number of polls by which an answer has been late since the latest poll began.
    private var lateness: Int32 = 0
    /// The quorums that end after the leases which rely on them, and that time in nanoseconds.
    private var ending: [Quorum: Int64] = [:]

    /// - Parameter stored: the quorums of the last run; empty for a run that did not know about changes; nil without memory.
    init(_ voters: [Int32], stored: [Quorum]?, poll: Int32, at now: Int64) {
        own = Quorum(majorityOf: voters)
        addressees = own.voters
        (self.poll, pollAt) = (poll, now)
        if let stored { add(stored.isEmpty ? [caution] : stored) }
    }

    /// The quorum that stands in for the unknown list of a node that names none.
    var caution: Quorum { Quorum(allButOneOf: own.voters) }

    /// The quorums that this node names in its answers, its own first.
    package var all: [Quorum] { [own] + earlier }

    var nextPoll: Int64 { earlier.isEmpty ? .max : pollAt }

    /// - Returns: whether a quorum was new.
    @discardableResult
    mutating func add(_ quorums: [Quorum]) -> Bool {
        let count = earlier.count
        // Other nodes cannot read a list near this bound. They then ignore the votes of this node, which is safe.
        for quorum in quorums where !all.contains(quorum) && earlier.count < 32 { earlier.append(quorum) }
        address(quorums)
        return earlier.count > count
    }

    mutating func address(_ quorums: [Quorum]) {
        for quorum in quorums where !quorum.voters.allSatisfy(addressees.contains) && addressees.count < 256 {
            addressees = Set(addressees + quorum.voters).sorted()
        }
    }

    /// Returns whether an answer belongs to an earlier poll. The next poll then lasts longer.
    mutating func isLatePoll(_ sequence: Int32) -> Bool {
        guard case let age = poll &- sequence, (1...8).contains(age), sequence >= Self.firstPoll else { return false }
        lateness = Swift.max(lateness, age)
        return true
    }

    mutating func takePollAnswer(_ quorums: [Quorum], isReady: Bool, from voter: Int32) {
        answers[voter] = (quorums, isReady)
    }

    /// Judges the answers to the latest poll, ends the quorums that are due, and begins the next poll.
    /// - Returns: whether ``earlier`` has changed.
    mutating func beginPoll(of node: Int32, _ timing: LeaseTiming, at now: Int64) -> Bool {
        let before = earlier
        let agreeing = Set(answers.filter { $0.value.quorums.first == own }.keys).union([node])
        let isSettled = own.isMet(by: Set(answers.filter { $0.value.isReady && $0.value.quorums == [own] }.keys))
        func isOver(_ quorum: Quorum) -> Bool {
            if quorum == caution { return agreeing.isSuperset(of: own.voters) }
            return isSettled || Quorum(majorityOf: quorum.voters).isMet(by: agreeing)
        }
        let over = earlier.filter { ending[$0] == nil && isOver($0) }
        for quorum in over { ending[quorum] = timing.end(ofLeasesAt: now) }
        // The voters of an ending quorum may know further quorums. This node keeps those, because it stops asking these voters.
        if !over.isEmpty {
            add(answers.sorted { $0.key < $1.key }.flatMap(\.value.quorums).filter { !isOver($0) })
        }
        earlier.removeAll { ending[$0].map { $0 <= now } ?? false }
        if earlier.isEmpty { addressees = own.voters }
        ending = ending.filter { $0.value > now }
        let period = lateness == 0 ? 1 : Int64(lateness) + 2
        (answers, pollAt, lateness) = ([:], now.adding(timing.renewal.multiplied(by: period)), 0)
        poll = poll == -1 ? Self.firstPoll : poll + 1
        return earlier != before
    }

    /// Negative numbers ask for the quorums of a voter. Polls use the upper half of them, and requests the lower one.
    static let firstPoll: Int32 = -1 << 30
}
