import BINFormats
import BINServices
import BINTransport
import BINWeb
import BINWire
import LibC
import NIOHTTP1
import Scheduling

/// Carries out the orders of root and of the service manager, which come over a control socket or as a signal.
struct ControlDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    /// Returns the duty that answers at the control socket in the runtime folder.
    func duty(in folder: String, _ respond: @escaping ServicePart.Site) -> Duty<HTTPListener> {
        Duty(.runtimeFolder, in: context.failing) {
            let socket = ControlSocket(in: folder)
            guard await !socket.isInUse() else {
                throw ServiceFailure(description: "another agent uses the folder \(folder)")
            }
            try await BlockingWork.run { _ in
                try context.service.saveRecord()
                try? WholeFile(socket.path).remove()
            }
            var http = HTTPListener.Configuration(HostAndPort("localhost", 80)).at(socket)
            // A reload can bring the configuration file.
            (http.bodyBytes, http.access) = (8 << 20, { HTTPAccess(isClosed: true) })
            do { return try await HTTPListener.bind(http, respond: respond) } catch {
                throw ServiceFailure(description: "cannot listen at \(socket): \(SocketFailure(error))")
            }
        } use: {
            try await $0.run()
        }
    }

    /// Answers an order to reload. The packaged agent cannot read its private files, so the order has their contents.
    func reload(_ request: HTTPRequest) async -> HTTPResponse {
        var credentials: [String: [UInt8]]?
        if case .object(let files)? = (try? JSONParser.parse(request.body))?["credentials"] {
            credentials = Dictionary(files.map { ($0, $1.bytes ?? []) }) { $1 }
        }
        return switch await reload(with: credentials) {
        case .success(let sentence): .text(.ok, sentence)
        case .failure(let failure): .text(.conflict, failure.description)
        }
    }

    /// Reloads the agent, and logs the result.
    func reload(with credentials: [String: [UInt8]]?) async
        -> Result<String, ServiceFailure>
    {
        do {
            let sentence = try await agent.operations.settings.reload(credentials, agent.gossipNode)
            let isOld = credentials == nil && !context.service.credentials.isEmpty
            context.output.complain(
                sentence + (isOld ? "; only 'systemctl reload' passes on new keys and a new token" : ""))
            return .success(sentence)
        } catch {
            context.output.complain("error: \(error)")
            return .failure(error)
        }
    }

    /// Prepares the loopback node for the stop of the server, and returns a sentence about the result.
    func unlink() async -> HTTPResponse {
        let needless = "The loopback node does not hinder the stop of the server."
        guard let own = agent.localServer else { return .text(.ok, needless) }
        do {
            return switch try await within(.seconds(3), { try await own.logs.members.unlinkBeforeStop() }) {
            case true?: .text(.ok, "The loopback node stays down until the server has restarted.")
            case false?: .text(.ok, needless)
            case nil: .text(.conflict, "the server has not ended its link to the loopback node")
            }
        } catch {
            return .text(.conflict, "cannot ask the server for its links: \(error)")
        }
    }
}
