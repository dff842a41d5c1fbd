package import BINFailover
import BINFormats

extension TagKeeper.Readiness {
    package var sentence: String {
        switch self {
        case .unknown: "the server was not asked yet"
        case .ready: "the server can have tags"
        case .silent: "the server does not answer management commands"
        case .down: "the server is not running"
        case .unsynced(let capabilities):
            "the server has not received all data yet: \(capabilities.joined(separator: ", "))"
        }
    }
}

extension EventReport {
    package init(_ event: FailoverEvent) {
        switch event {
        case .started(let tag, let fence):
            self.init(
                "\(tag) is active on this server", "started",
                [("tag", .string("\(tag)")), ("fence", .string("\(fence)"))])
        case .ended(let tag, let fence):
            self.init(
                "\(tag) must no longer be active on this server", "ended",
                [("tag", .string("\(tag)")), ("fence", .string("\(fence)"))])
        case .disobeyed(let tag):
            self.init(
                "the server does not give up \(tag): its TCP workers are stuck, or its cluster does not list this process as a member",
                "disobeyed",
                [("tag", .string("\(tag)"))])
        case .readinessChanged(let readiness):
            self.init(readiness.sentence, "server", [("ready", .bool(readiness == .ready))])
        }
    }
}
