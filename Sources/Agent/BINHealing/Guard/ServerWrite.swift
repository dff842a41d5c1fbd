import BINMessages

/// All that healing may send to a server.
package enum ServerWrite: Hashable, Sendable {
    case record(GuardedWrite)
    case other(OtherPackets)

    package var packets: [[UInt8]] {
        switch self {
        case .record(let write): write.packets
        case .other(let other): other.packets
        }
    }
}

/// Packets that change no record of a phone, a call, a gateway or the cache.
package struct OtherPackets: Hashable, Sendable {
    enum Purpose: CaseIterable {
        /// The server becomes a backup of a sharing tag (HE-27).
        case tagRelease
        /// The server's own sync ends (HE-23, HE-28).
        case endOfSync
        /// A stuck link comes up (HE-29).
        case pong
        /// The server learns the capabilities of its peers (HE-19, HE-30, HE-31).
        case capabilities
        /// The server gets the counts of a peer (HE-20).
        case counts
        /// A reader learns of repairs (HE-33).
        case notice
        /// The server stores or removes the contact of a ``FlagProbe`` (HE-45).
        case flagProbe

        fileprivate var messages: Set<MessageKind> {
            switch self {
            case .tagRelease: [.sharingTagActive]
            case .endOfSync: [.syncEnd]
            case .pong: [.pong]
            case .capabilities: [.capabilityUpdate]
            case .counts: [.profileCounters, .pipeCounters]
            case .notice: [.genericMessage]
            case .flagProbe: [.contactInsert, .aorDelete]
            }
        }
    }

    let packets: [[UInt8]]

    fileprivate init(_ packets: [[UInt8]]) { self.packets = packets }
}

extension RecordPackets {
    /// Returns the write of those packets that serve a purpose. It leaves out all others.
    func write(_ purpose: OtherPackets.Purpose, _ packets: [[UInt8]?]) -> ServerWrite {
        let fitting = packets.compactMap(\.self).filter { packet in
            let isListed = message(in: packet).map { purpose.messages.contains($0.kind) } ?? false
            let group = version(in: packet)?.key.group ?? group(removedBy: packet)
            return isListed && group.map(FlagProbe.owns) != false
        }
        return .other(OtherPackets(fitting))
    }
}
