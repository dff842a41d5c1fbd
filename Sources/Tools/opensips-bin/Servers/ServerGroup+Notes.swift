import BINAnalysis
import BINFormats
import BINManagement
import BINQuestions
import BINWire
import ManagementProtocol

extension ServerGroup {
    /// Says of which nodes something is unknown, because they were not asked.
    func reportUnasked(_ subject: String, in clusters: [Int32]) {
        let nodes = Set(clusters.flatMap(unasked)).subtracting(failures.compactMap(\.interface.id)).sorted().map(
            String.init)
        guard !nodes.isEmpty else { return }
        Terminal.complain(
            notChecked:
                "the \(subject) of node\(nodes.count > 1 ? "s" : "") \(nodes.listed); name each server with --mi")
    }

    /// Warns if listing all records keeps a server busy.
    func announceLongList(_ count: (ServerStatistics) -> Int, _ noun: String, instead option: String) async throws {
        guard let statistics = try await servers.first?.ask({ try await $0.statistics(within: timeout) }),
            count(statistics) > ManagementClient.casualListLimit
        else { return }
        Terminal.complain(
            "while a server lists \(count(statistics)) \(noun), its management interface is blocked and some SIP requests "
                + "are delayed; \(option) avoids that")
    }
}
