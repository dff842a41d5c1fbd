/// The time, the sender and the previous value of a change.
package struct ChangeDetails: Hashable, Sendable {
    /// When the change was made, arrived, or was found.
    package var time: ReplicaTime
    /// The time before which it cannot have happened, if the copy was stale and had been current before.
    package var notBefore: ReplicaTime?
    /// The sender of its packet.
    package var node: Int32?
    /// The state before an update of a contact or dialog, or the contact that an added one replaces.
    package var previous: ClusterRecord?
    /// Whether a comparison of two states has shown it.
    package var wasFound = false
    /// Whether a removed contact is added again with another Call-ID.
    package var isReplaced = false
    /// Whether the reader must forget its records, because the state follows anew.
    package var isReset = false
    /// Whether this `stale` says that changes between ``notBefore`` and ``time`` may never come.
    package var isLoss = false
    /// Whether the reader has this record from before its restart, so that only a ``StreamCopy`` needs it.
    var isSilent = false
    /// Whether this mark ends the records with which a stream begins.
    var endsState = false
    /// The place after this change in the stream of an agent.
    package var cursor: ChangeCursor?
}

extension ChangeDetails {
    package init(at time: ReplicaTime) { self.init(time: time) }
}

/// The clock of a follower. It also tells how long ago a gap can have begun that is noticed now.
struct ChangeClock: Sendable {
    private(set) var now = ReplicaTime(milliseconds: 0)
    /// How long a source may take to notice a gap, in milliseconds.
    var patience: UInt64 = 0
    /// The latest period without a tick, together with those that it follows closely.
    private var pause: ClosedRange<UInt64> = 0...0

    mutating func advance(to time: ReplicaTime) {
        if now.milliseconds > 0, time > now.advanced(by: 1000) {
            pause = min(watchedUntil, time.milliseconds)...time.milliseconds
        }
        now = time
    }

    /// The earliest start of a gap that is noticed now.
    var earliestGap: ReplicaTime { ReplicaTime(milliseconds: max(watchedUntil, patience) - patience) }

    private var watchedUntil: UInt64 {
        let isAfterPause = ReplicaTime(milliseconds: pause.upperBound).advanced(by: patience) > now
        return isAfterPause ? min(pause.lowerBound, now.milliseconds) : now.milliseconds
    }
}
