import BINMember
import BINSources
import BINTransport

extension AgentConsole {
    /// Prepares the loopback node for the stop of the server, and returns a sentence about the result.
    func unlink() async -> Result<String, ServiceFailure> {
        let needless = "The loopback node does not hinder the stop of the server."
        guard case .running(let own, _) = state.act({ $0 }) else { return .success(needless) }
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
