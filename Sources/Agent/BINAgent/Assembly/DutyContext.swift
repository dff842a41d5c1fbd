import BINServices
import BINWeb

/// What each duty of an agent is given.
struct DutyContext: Sendable {
    /// The settings at the start. ``AgentReload`` has the present ones.
    let service: AgentService
    let agent: Agent
    let metrics: PrometheusRegistry
    let output: any EventOutput

    var failing: FailingDuties { agent.operations.failing }
}
