import BINManagement
import BINServices
import BINTransport

/// Carries out the orders of the service manager, which come over the ``ControlSocket`` or as a signal.
struct ControlDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    func duty(in folder: String) -> Duty<ControlSocket> {
        Duty(.runtimeFolder, in: context.failing) {
            guard await !ControlSocket.isListening(in: folder) else {
                throw ServiceFailure(description: "another agent uses the folder \(folder)")
            }
            try await BlockingWork.run { _ in try context.service.saveRecord() }
            return try await ControlSocket(in: folder) { order in
                switch order {
                case .reload(let credentials): await reload(credentials)
                case .unlink: await unlink()
                }
            }
        } use: {
            try await $0.run()
        }
    }

    /// Reloads the agent, and logs the result.
    func reload(_ credentials: [String: [UInt8]]?) async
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
    private func unlink() async -> Result<String, ServiceFailure> {
        let needless = "The loopback node does not hinder the stop of the server."
        guard let own = agent.localServer else { return .success(needless) }
        do {
            return switch try await within(.seconds(3), { try await own.logs.members.unlinkBeforeStop() }) {
            case true?: .success("The loopback node stays down until the server has restarted.")
            case false?: .success(needless)
            case nil: .failure(ServiceFailure(description: "the server has not ended its link to the loopback node"))
            }
        } catch {
            return .failure(ServiceFailure(description: "cannot ask the server for its links: \(error)"))
        }
    }
}
