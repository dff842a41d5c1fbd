package import BINMessages

/// A sync of calls that a server has requested, and that will not end by itself (HE-55).
package struct FailedSync: Sendable {
    private let chunks: Int32

    /// Returns nil while the server has no donor, or gets packets of the sync.
    /// - Parameter report: the latest line of `sr_list_reports`, some seconds after the request.
    package init?(report: String?) {
        switch ServerSync(report: report) {
        case .timedOut(let chunks): self.chunks = chunks
        default:
            guard report?.hasPrefix("Sync requested from") == true else { return nil }
            chunks = 0
        }
    }

    /// Returns the writes that end the sync, and keep the server from dropping any of its calls (DL-42).
    /// - Parameter records: the calls that the server has now.
    package func writes(keeping records: ServerRecords, of node: Int32, at now: Instant) -> [ServerWrite] {
        let format = records.packets
        let calls = records.others.map { call in
            // Two calls can have one number, and two passages of a call have the same names.
            let packets = [RecordPackets.Match.asSent, .names].compactMap {
                format.packet(storingDialog: call, overwrites: false, by: $0)
            }
            return Proposal.Part(source: call, packets: packets)
        }
        let writeGuard = WriteGuard(
            present: Present(node: node, unixSeconds: now.unixSeconds), format: format,
            sources: WriteGuard.Sources(answer: { _ in nil }, ownRecords: { _ in nil }))
        guard case .pass(let kept) = writeGuard.verdict(on: Proposal(parts: calls, origin: node, exception: .ownCall))
        else { return [] }
        return kept.map(ServerWrite.record)
            + [format.repair(completing: .dialog, chunks: chunks).write].compactMap(\.self)
    }
}
