package import BINCapture

/// The packets that earlier runs of an agent have left in a file, so that the stories of phones and calls outlast a restart.
package struct EarlierPackets: Sendable {
    /// The packets, in the form of ``ForgottenPackets/bytes``.
    package let bytes: [UInt8]
    /// The time of the oldest packet; nil if there are no packets.
    package let start: CaptureTime?
    /// Whether the file has another version, so that it must stay as it is.
    package let isForeign: Bool

    /// The maximum size of the file in bytes.
    package static let limit = 16 << 20
    private static let name = Array("opensips-bin packets ".utf8)
    private static let header = name + "1\n".utf8

    /// Takes the packets up to the first damage. A file of another kind or version has none.
    package init(file: [UInt8]) {
        let content = file.starts(with: Self.header) ? Array(file.dropFirst(Self.header.count)) : []
        let extent = ForgottenPackets.extent(of: content)
        bytes = Array(content.prefix(extent.length))
        start = extent.start
        isForeign = file.starts(with: Self.name) && !file.starts(with: Self.header)
    }

    /// Returns the file for the next run.
    package func file(followedBy history: MemberHistory) -> [UInt8] {
        // The packets that the memory has forgotten would leave a gap.
        let all = history.packets.reduce(into: history.hasForgotten ? [] : bytes) { $0 += $1.bytes }
        return Self.header + ForgottenPackets.latest(of: all, within: Self.limit - Self.header.count)
    }
}
