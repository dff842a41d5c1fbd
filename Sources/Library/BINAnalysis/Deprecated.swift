import BINCapture
import BINMessages
import BINReplica
import BINWire

/// The state of a comparison that reads each node once, and leaves out the records that change meanwhile.
struct OneReading: Sendable {
    var copies: NodeCopies
    var synced: [ClusterRecord.Kind: Set<Int32>] = [:]
    var changed: Set<String> = []

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress, at time: CaptureTime) {
        copies.recordsChanges = true
        copies.take(bytes, header, from: source, at: time)
        for change in exchange(&copies.changes, with: []) {
            let field = change.fields.first { "\($0.name)" == (change.kind.recordKind == .contact ? "aor" : "callid") }
            if let name = field?.text.string(in: change.bytes.span.bytes) { changed.insert(name) }
        }
    }
}

@available(*, deprecated, message: "use ClusterDoctor.compareData(), which confirms differences with a second reading")
extension LiveClusterObserver {
    /// Begins to compare the data of all nodes. Until ``endComparison()``, syncs that the member gets are kept.
    public mutating func beginComparison() {
        comparison = OneReading(copies: NodeCopies(release: release, isWatched: true))
    }

    /// Records that the node sent all its data of a capability.
    public mutating func noteSynced(_ capability: String, from donor: Int32) {
        guard let kind = ClusterRecord.Kind(capability: capability), let subject = kind.subject else { return }
        comparison?.copies.finishSync(of: subject, from: donor)
        comparison?.synced[kind, default: []].insert(donor)
    }

    /// Ends the comparison, and releases the data.
    public mutating func endComparison() {
        let reading = comparison.take() ?? OneReading(copies: NodeCopies(release: release))
        let data = reading.copies.data(at: now)
        let differences = [ClusterRecord.Kind.contact, .dialog].flatMap { kind in
            Dictionary(grouping: reading.synced[kind] ?? []) { sites[$0] ?? "" }.sorted { $0.key < $1.key }.flatMap {
                var survey = Survey(of: kind, in: data.only($0.value))
                survey.leaveOut(reading.changed)
                return survey.outliers(at: now)
            }
        }
        note(differences, dialogsOf: data)
    }
}
