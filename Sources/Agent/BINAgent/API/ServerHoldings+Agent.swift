import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINQuestions
import BINReplica

extension ServerHoldings {
    /// Reads what the agent's own server has of a user or call.
    /// - Parameter latestRepair: the latest written repair of that user or call, in the form of `/v1/repairs`.
    init(of subject: Timeline.Subject, on own: LocalServer, latestRepair: JSONValue?) async throws {
        let limit = RecordSearch.limits.upperBound
        let searches =
            switch subject {
            case .user(let name): [RecordSearch(.contact, text: name, isUser: true, limit: limit)]
            case .call(let id): LiveCopies.kinds.map { RecordSearch($0, text: id, limit: limit) }
            }
        var held: (contacts: [Contact], dialogs: [Dialog])? = ([], [])
        for search in searches {
            let found = try await own.search(search)
            guard found.isComplete, let records = ClusterData.Node(own.node, found) else {
                held = nil
                break
            }
            let data = ClusterData([records], at: .now)
            held?.contacts += data.contacts(containing: "", after: nil, limit: .max).elements.map(\.contact)
            held?.dialogs += data.dialogs(containing: "", after: nil, limit: .max).elements.map(\.dialog)
        }
        let repairedAt = latestRepair?["time"].flatMap { CaptureTime(seconds: $0.text) }
        self.init(of: own.node, records: held, repairedAt: repairedAt)
    }
}
