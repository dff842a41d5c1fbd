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
    typealias HeldRecords = (contacts: [Contact], dialogs: [Dialog])

    /// Returns the story, and the present records that have confirmed its effects.
    func story(of subject: Timeline.Subject) async throws -> (story: ClusterStory, held: HeldRecords?) {
        var story = try await console.story(of: subject)
        story.nameAgent(at: Set(logs.members.rows.values.map(\.node)))
        let repair = try await healing?.repairs(of: subject, limit: 200).last { $0["written"] == .bool(true) }
        let repairedAt = repair?["time"].flatMap { CaptureTime(seconds: $0.text) }
        let held = try await records(of: subject)
        story.keepEffects(confirmedBy: ServerHoldings(of: node, records: held, repairedAt: repairedAt))
        return (story, held)
    }

    /// Returns what the server has of a user or call; nil if the agent's copy is in doubt.
    private func records(of subject: Timeline.Subject) async throws -> HeldRecords? {
        let limit = RecordSearch.limits.upperBound
        let searches =
            switch subject {
            case .user(let name): [RecordSearch(.contact, text: name, isUser: true, limit: limit)]
            case .call(let id): LiveCopies.kinds.map { RecordSearch($0, text: id, limit: limit) }
            }
        var held: HeldRecords = ([], [])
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
