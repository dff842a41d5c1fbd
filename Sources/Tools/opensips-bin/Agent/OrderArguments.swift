import AgentProtocol
import ArgumentParser
import BINAgent
import BINAnalysis
import BINCapture
import BINFormats
import BINServices
import Phrases

/// A duration such as `90`, `30m` or `1h30m`.
struct TimeSpan: ExpressibleByArgument {
    let seconds: Int64

    init?(argument: String) {
        guard let nanoseconds = Moment.duration(argument[...]), nanoseconds >= 1_000_000_000 else { return nil }
        seconds = nanoseconds / 1_000_000_000
    }
}

/// The reason and the end of a drain, a pause or a silence.
struct OrderArguments: ParsableArguments {
    @Option(help: "The reason, which all hosts show.")
    var reason: String?

    @Option(
        name: .customLong("for"),
        help: "The time after which it ends by itself: seconds, or a duration such as 30m, 2h or 7d.")
    var duration: TimeSpan?

    var isGiven: Bool { reason != nil || duration != nil }

    var query: AgentCall.Query { [("reason", reason), ("seconds", duration.map { "\($0.seconds)" })] }
}

extension AgentCall {
    var orders: [JSONValue] {
        get async throws { try await object(.listOrders)["orders"]?.array ?? [] }
    }

    /// Gives an order, or ends it, and returns the order that is active afterwards. Throws an error if the agent
    /// cannot save the change.
    @discardableResult
    func order(_ route: AgentRoute, of argument: String = "", _ query: Query) async throws -> PlannedWork.Order? {
        let answer = try await object(route, of: argument, query)
        let unconfirmed = (answer["unconfirmed"]?.array ?? []).map(\.text)
        if !unconfirmed.isEmpty {
            Terminal.complain(
                "warning: node \(unconfirmed.listed) has not confirmed this: it is cut off, or has an earlier version")
        }
        let order = answer["order"].flatMap(PlannedWork.Order.init)
        guard let reason = answer["unsaved"]?.string else { return order }
        throw CommandFailure(
            "\(order?.sentence ?? "the order has ended"); that is in effect, but not saved, so a restart of the agent "
                + "can undo it: \(reason)")
    }
}

extension PlannedWork.Order {
    /// The order with its end and its reason, such as "node 2 is drained until 2027-01-04 12:00:00+01: new kernel".
    var sentence: String {
        let end = until.map { " until \(WallClock.local.text(CaptureTime(unixSeconds: $0)))" } ?? ""
        return statement + end + (reason.isEmpty ? "" : ": \(reason)")
    }
}
