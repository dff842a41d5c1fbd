import BINCapture
import BINWire

/// What a mirror last said about its store. Readers of the store have no other way to ask it.
struct MirrorNote: Hashable, Sendable {
    /// In seconds since 1970.
    var time: Int64
    /// Why the store may differ from the servers; nil if it is current.
    var problem: String?
}

/// Whether the records of a store are those of the servers, as far as a reader can tell.
package enum StoreCurrency: Hashable, Sendable {
    case current
    case stale(reason: String)
    case neverWritten
    /// A mirror has written the store, but left no note.
    case unreported
    /// The database of a server, which has no mirror.
    case ofServer

    /// How often a mirror repeats its note.
    package static let noteInterval = Duration.seconds(2)
    /// The age at which a note no longer counts, in seconds.
    static let noteLifetime: Int64 = 10

    /// Derives the state of a store from the notes of its mirrors. Returns nil without any note.
    /// - Parameter sharing: the mirrors that have a share of the records. One of them can make the store stale.
    init?(_ notes: [String: MirrorNote], sharing: Set<String> = [], at now: Int64) {
        let notes = notes.sorted { ($0.value.time, $0.key) > ($1.value.time, $1.key) }
        guard let latest = notes.first?.value else { return nil }
        let recent = notes.filter { $0.value.time.isWithin(Self.noteLifetime, of: now) }
        let isCovered = recent.contains { $0.value.problem == nil }
        if let problem = recent.filter({ !isCovered || sharing.contains($0.key) }).compactMap(\.value.problem).first {
            self = .stale(reason: String(problem.prefix(500)).printable)
        } else if isCovered {
            self = .current
        } else {
            // The upper limit is the end of the year 9999.
            let time = WallClock.local.text(secondsSinceEpoch: min(max(0, latest.time), 253_402_214_400))
            self = .stale(
                reason: latest.time > now
                    ? "its mirror reported at \(time), so a clock is wrong" : "no mirror has reported since \(time)")
        }
    }

    /// The reason why the records may differ from those of the servers; nil for a current store.
    package var doubt: String? {
        switch self {
        case .current, .ofServer: nil
        case .stale(let reason): reason
        case .neverWritten: "no mirror has written to this store"
        case .unreported: "no mirror has reported on this store; none runs, or it is of an earlier build"
        }
    }

    /// The ``doubt`` as a sentence of its own.
    package var warning: String? {
        doubt.map { self == .neverWritten ? "\($0); check its name" : "the store may be stale: \($0)" }
    }
}

extension Int64 {
    fileprivate func isWithin(_ distance: Int64, of other: Int64) -> Bool {
        let (difference, overflows) = subtractingReportingOverflow(other)
        return !overflows && difference.magnitude <= distance
    }
}
