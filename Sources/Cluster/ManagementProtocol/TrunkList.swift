package import BINFormats

/// The answer to `reg_list`, read one record at a time.
///
/// A server finds a trunk by contact and registrar, and its rows by the AoR (MI-20). So a command can hit any record that
/// shares one of the two, also one without a tag, or one that is switched off.
package struct TrunkList: Sendable {
    private var tagged: [Trunk] = []
    private var recordsByAoR: [String: Int] = [:]
    private var recordsByBinding: [[String]: Int] = [:]
    private var count = 0

    package init() {}

    /// Whether the rest of the answer must stay unread. Any trunk may then share its name with an unread record.
    package var isFull: Bool { tagged.count >= Trunk.limit || count >= 5 * Trunk.limit }

    package mutating func append(_ item: JSONValue) {
        let name = Trunk.Name(listed: item)
        // Some databases compare texts without their case.
        recordsByAoR[name.aor.lowercased(), default: 0] += 1
        recordsByBinding[[name.contact, name.registrar], default: 0] += 1
        count += 1
        if let trunk = Trunk(item) { tagged.append(trunk) }
    }

    /// The trunks that have a sharing tag.
    package var trunks: [Trunk] {
        tagged.map {
            var trunk = $0
            let sharesAoR = recordsByAoR[trunk.name.aor.lowercased()] != 1
            let sharesBinding = recordsByBinding[[trunk.name.contact, trunk.name.registrar]] != 1
            trunk.isAmbiguous = isFull || sharesAoR || sharesBinding
            return trunk
        }
    }
}
