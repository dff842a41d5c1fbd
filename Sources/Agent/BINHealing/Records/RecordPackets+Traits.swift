import BINMessages
import BINReplica
import BINWire

// The fields of contacts and dialogs that only the policies need.

extension RecordPackets {
    struct Call {
        /// Nil also for a call that ``RecordVersion/isUnreadable``.
        let tag: String?
        /// The Unix time at which the call began.
        let start: Int64
        /// Whether its owner pings a party, by OPTIONS or by re-INVITE.
        let isPinged: Bool
    }

    /// The result of comparing two contacts by the URI parameters that one of them names.
    enum ParameterRelation {
        case same, different
        /// A parameter is missing. A server takes that for a match, although the phones differ.
        case unknown
    }

    private static let pingFlags: Int32 = 1 << 5 | 1 << 6 | 1 << 11 | 1 << 12

    func call(_ version: RecordVersion) -> Call? {
        dialog(in: version.packet).map { state in
            let variables = Self.records(state.variables, in: version.packet)
            let tag = variables?.first { $0.name == Array(Dialog.tagVariable.utf8) }
            return Call(
                tag: tag.map { String(wire: $0.value) }, start: Int64(UInt32(truncatingIfNeeded: state.startTime)),
                isPinged: state.flags & Self.pingFlags != 0)
        }
    }

    /// Returns whether two contacts of an address of record belong to one phone.
    func areTwins(_ one: RecordVersion, _ other: RecordVersion) -> Bool {
        one.key.name == other.key.name || parameters(of: one, relateTo: other) == .same
            || parameters(of: other, relateTo: one) == .same
    }

    func parameters(of version: RecordVersion, relateTo other: RecordVersion) -> ParameterRelation {
        let packet = version.packet
        guard version.matching == .parameters, let match = contact(in: packet)?.record.match,
            let names = try? match.parameters.texts(in: packet.span.bytes)
        else { return .unknown }
        let pairs = names.map { String(wire: Array(packet[$0.range])) }.map {
            (Self.parameter($0, in: version.key.name[...]), Self.parameter($0, in: other.key.name[...]))
        }
        if pairs.contains(where: { $0 != nil && $1 != nil && $0 != $1 }) { return .different }
        return pairs.allSatisfy { $0 == $1 } && pairs.contains { $0.0 != nil } ? .same : .unknown
    }

    /// Returns whether a server reaches a contact only over the connection that the phone has opened to it.
    func needsConnection(_ version: RecordVersion) -> Bool {
        // An edge proxy in the Path holds the connection.
        guard let record = contact(in: version.packet)?.record, record.path.isEmpty else { return false }
        let socket = String(wire: Array(version.packet[record.socket.range])).lowercased()
        if ["tcp:", "tls:", "ws:", "wss:", "sctp:"].contains(where: socket.hasPrefix) { return true }
        return [record.received, record.contact].map { version.packet[$0.range] }.contains { uri in
            String(wire: Array(uri.prefix(5))).lowercased() == "sips:"
                || Self.parameter("transport", in: uri).map { $0.lowercased() != "udp" } == true
        }
    }

    /// Returns the fields that decide whether a phone is reached, and that are equal on all servers.
    func route(of version: RecordVersion) -> [ArraySlice<UInt8>] {
        guard let record = contact(in: version.packet)?.record else { return [] }
        return [record.received, record.path].map { version.packet[$0.range] }
    }

    private static func parameter(_ name: String, in uri: ArraySlice<UInt8>) -> String? {
        for part in uri.prefix(while: { $0 != UInt8(ascii: "?") }).split(separator: UInt8(ascii: ";")).dropFirst() {
            let key = part.prefix { $0 != UInt8(ascii: "=") }
            guard String(wire: Array(key)).lowercased() == name.lowercased() else { continue }
            return String(wire: Array(part.dropFirst(key.count + 1)))
        }
        return nil
    }
}
