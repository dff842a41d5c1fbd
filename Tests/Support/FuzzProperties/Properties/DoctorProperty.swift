import BINAnalysis
import BINCapture
import BINWire
import Foundation

extension FuzzProperty {
    /// No capture traps the doctor, a timeline or the state of a node. Each finding has a summary and a remedy.
    static let doctor = FuzzProperty("doctor", largestInput: 90, inputs: EditedRecordings()) {
        input throws(Violation) in
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("doctor-\(UUID()).pcap")
        do { try Data(EditedRecordings.capture(input)).write(to: file) } catch { throw Violation("\(error)") }
        defer { try? FileManager.default.removeItem(at: file) }
        var observer = ClusterObserver()
        _ = try? PacketAssembler.read(file.path, into: &observer)
        if let cluster = observer.cluster() {
            let findings = cluster.findings()
            for finding in findings {
                try require(!finding.summary.isEmpty && !finding.remedy.isEmpty, "\(finding.rule) lacks a text")
            }
            _ = (cluster.verdict(beside: findings).summary, cluster.blindSpots(beside: findings), cluster.scope)
        }
        // The timeline and the state read the capture three more times, so only one input in eight tests them.
        guard input.byteCount % 8 == 7, let recording = try? Recording([file.path]) else { return }
        _ = try? recording.timeline(of: .user(EditedRecordings.user(in: input))) { _ in }
        _ = recording.nodes.nodes.first.map { try? recording.state(of: $0) }
    }
}
