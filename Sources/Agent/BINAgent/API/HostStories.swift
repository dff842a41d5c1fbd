import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import BINWeb
import NIOHTTP1

/// The story of one user or call, as the agent of each server knows it.
struct HostStories: Sendable {
    private let subject: Timeline.Subject
    /// The request by which another agent is asked for its own story.
    private let target: String

    static var path: String { AgentRoute.getStories.path }

    init(_ request: HTTPRequest) throws(ConsoleProblem) {
        subject = try Timeline.Subject(request)
        target =
            switch subject {
            case .user(let name): "\(Self.path)?aor=\(RequestTarget.encode(name))"
            case .call(let id): "\(Self.path)?callid=\(RequestTarget.encode(id))"
            }
    }

    static func respond(to request: HTTPRequest, _ agent: Agent) async -> HTTPResponse {
        do {
            guard case .running(let own, let others) = agent.state.act({ $0 }) else {
                return .text(.serviceUnavailable, agent.absence)
            }
            return .json(try await HostStories(request).ask(own, others).text)
        } catch let problem as ConsoleProblem {
            return .text(problem.status, problem.reason)
        } catch {
            return .text(.serviceUnavailable, "\(error)")
        }
    }

    private func ask(_ own: LocalServer, _ others: PeerAgents) async throws -> JSONValue {
        var stories = [try await story(on: own)]
        var omissions: [JSONValue] = []
        let peers = own.console.picture(at: nil).nodes.map(\.id).filter { $0 != own.node }
        for (node, result) in try await peers.concurrentMap({
            ($0, await others.ask(.GET, target, of: $0, within: .seconds(20)))
        }) {
            switch result {
            case .success(let story): stories.append(story)
            case .failure(let failure): omissions.append(.string("node \(node), because \(failure)"))
            }
        }
        return ["stories": .array(stories), "notChecked": .array(omissions)]
    }

    /// Returns the story on one host, with as many of the latest events as fit into a message between agents.
    func story(on own: LocalServer) async throws -> JSONValue {
        let (story, held) = try await own.story(of: subject)
        let repairs = try await own.healing?.repairs(of: subject, limit: 20) ?? []
        var room = AgentMessage.sizeLimit / 2
        var latest: [JSONValue] = []
        for event in story.entries.reversed().lazy.map(\.json) {
            room -= event.text.utf8.count
            guard room > 0 else { break }
            latest.append(event)
        }
        let open =
            held?.contacts.contains(where: \.needsConnection) == true
            ? try? await own.server?.client.sipConnections(within: .seconds(5)) : nil
        // The records must fit into the message, too.
        let holds = held.map { held in
            held.contacts.prefix(16).map { Self.object(of: $0, among: open) }
                + held.dialogs.prefix(4).map { ListedRecord($0, node: nil).object }
        }
        let unlisted = held.map { $0.contacts.count + $0.dialogs.count - (holds?.count ?? 0) }
        return [
            "node": .of(own.node), "from": .seconds(story.start ?? own.console.period.lowerBound),
            "cut": .bool(story.isCut || latest.count < story.entries.count), "events": .array(latest.reversed()),
            "repairs": .array(repairs), "holds": holds.map(JSONValue.array) ?? .null, "unlisted": .of(unlisted ?? 0),
        ]
    }

    /// Returns a contact with the member `connection`: null if it needs none, otherwise `open`, `none` or `unknown`.
    private static func object(of contact: Contact, among open: Set<String>?) -> JSONValue {
        let state = open.map { ConnectedPhones.has(contact, among: $0) ? "open" : "none" } ?? "unknown"
        return [
            "contact": .string(contact.uri), "received": .string(contact.received), "socket": .string(contact.socket),
            "expires": .of(Int64(clamping: contact.expires)), "cseq": .of(contact.cseq),
            "callid": .string(contact.callID),
            "connection": contact.needsConnection ? .string(state) : .null,
        ]
    }
}
