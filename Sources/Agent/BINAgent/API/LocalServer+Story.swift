import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import ManagementProtocol

extension LocalServer {
    func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        var story = try await console.story(of: subject)
        story.nameAgent(at: Set(logs.members.rows.values.map(\.node)))
        let repair = try await healing?.repairs(of: subject, limit: 200).last { $0["written"] == .bool(true) }
        let repairedAt = repair?["time"].flatMap { CaptureTime(seconds: $0.text) }
        story.keepEffects(
            confirmedBy: ServerHoldings(of: node, records: try await records(of: subject), repairedAt: repairedAt))
        return story
    }

    /// Returns what the server has of a user or call; nil if the agent's copy is in doubt.
    func records(of subject: Timeline.Subject) async throws -> (contacts: [Contact], dialogs: [Dialog])? {
        let limit = RecordSearch.limits.upperBound
        let searches =
            switch subject {
            case .user(let name): [RecordSearch(.contact, text: name, isUser: true, limit: limit)]
            case .call(let id): LiveCopies.kinds.map { RecordSearch($0, text: id, limit: limit) }
            }
        var held: (contacts: [Contact], dialogs: [Dialog]) = ([], [])
        for question in searches {
            let found = try await search(question)
            guard found.isComplete, let records = ClusterData.Node(node, found) else { return nil }
            let data = ClusterData([records], at: .now)
            held.contacts += data.contacts(containing: "", after: nil, limit: .max).elements.map(\.contact)
            held.dialogs += data.dialogs(containing: "", after: nil, limit: .max).elements.map(\.dialog)
        }
        guard case .call(let id) = subject else { return held }
        // A search also finds longer Call-IDs, and other fields.
        return (held.contacts.filter { $0.callID == id }, held.dialogs.filter { $0.callID == id })
    }
}
