package import BINMessages
import BINReplica
import BINWire

/// Decides when to notify the members that copy a repaired server (HE-33). It does no I/O and reads no clock.
///
/// A server does not forward repairs. Without a notice, a copy from before the repairs stays wrong.
package struct RepairNotices: Sendable {
    private let packets: RecordPackets
    /// For each capability, the times in nanoseconds at which a notice is due: at the latest, or once the carried changes have paused.
    private var latest: [String: Int64] = [:]
    private var afterPause: [String: Int64] = [:]

    /// The longest delays of a notice, in nanoseconds. Each notice causes a sync.
    private static let delay: (usual: Int64, carried: Int64) = (500_000_000, 60_000_000_000)
    private static let capabilities: [Repair.Subject.Kind: String] = [
        .contact: CapabilityName.contacts, .dialog: CapabilityName.dialogs,
    ]

    package init(_ packets: RecordPackets) { self.packets = packets }

    /// Takes the repairs that the server has just got.
    package mutating func note(_ repairs: [Repair], at now: Instant) {
        for repair in repairs {
            guard let capability = Self.capabilities[repair.subject.kind] else { continue }
            var delay = Self.delay.usual
            switch repair.reason {
            // Members get these changes from their origins.
            case .conflict, .translated, .protected, .disputed, .stuck: continue
            // Members also get most carried changes. These continue while a link is broken, so the notice waits.
            case .carried:
                afterPause[capability] = now.nanoseconds + Periods.transit * 1_000_000
                delay = Self.delay.carried
            case .missing, .outdated, .stale, .repeated, .restored, .ordered: break
            }
            latest[capability] = min(latest[capability] ?? .max, now.nanoseconds + delay)
        }
    }

    /// Returns the notices that are due. The server forwards each one to its reader.
    package mutating func take(for readers: [Int32], at now: Instant) -> [ServerWrite] {
        let due = latest.merging(afterPause, uniquingKeysWith: min).filter { $0.value <= now.nanoseconds }.keys.sorted()
        return due.map { capability in
            (latest[capability], afterPause[capability]) = (nil, nil)
            var (message, texts, routing) = (GenericMessage(), TextArena(), packets.routing)
            message.tag = texts.add(RepairNotice.tag)
            message.message = texts.add(RepairNotice(about: capability, on: routing.destination).message)
            let notices = readers.map { reader -> [UInt8]? in
                routing.destination = reader
                return message.packet(in: packets.sync, texts: texts.bytes, routing: routing)
            }
            return packets.write(.notice, notices)
        }
    }
}
