package import BINAnalysis
package import BINCapture
package import BINFormats
package import BINReplica
import BINTransport
package import NIOPosix

/// The contacts, dialogs and counters of a ``ConsoleModel`` at one moment. Contacts and dialogs are JSON objects.
package protocol ConsoleData: Sendable {
    var time: CaptureTime { get }
    /// Returns the number of contacts and dialogs on each node.
    func counts() throws -> [JSONValue]
    func contacts(ofUser name: String) async throws -> [JSONValue]
    func contacts(_ query: ConsoleQuery) async throws -> ConsolePage
    func dialogs(_ query: ConsoleQuery) async throws -> ConsolePage
    func profileCounters() async throws -> [ProfileRecord]
    func pipeCounters() async throws -> [PipeRecord]
}

/// A part of a long list.
package struct ConsolePage: Sendable {
    package var records: [JSONValue]
    /// The position to continue from; nil after the last page.
    package var next: String?

    package init(records: [JSONValue], next: String? = nil) { (self.records, self.next) = (records, next) }
}

extension NIOThreadPool {
    /// The thread for searches, which look at every record. In the shared pool, they would delay the votes on leases.
    package static let searches = NIOThreadPool.oneThread()
}

extension ClusterData: ConsoleData {
    package func counts() -> [JSONValue] { nodes.map { $0.counts(isComplete: !partlySeen.contains($0.id)) } }

    package func contacts(ofUser name: String) async throws -> [JSONValue] {
        try await NIOThreadPool.searches.offload { contacts(of: name).map(\.json) }
    }

    package func contacts(_ query: ConsoleQuery) async throws -> ConsolePage {
        try await NIOThreadPool.searches.offload {
            let page = contacts(containing: query.text, after: query.after, limit: query.limit)
            return ConsolePage(records: page.elements.map(\.json), next: page.next)
        }
    }

    package func dialogs(_ query: ConsoleQuery) async throws -> ConsolePage {
        try await NIOThreadPool.searches.offload {
            let page = dialogs(containing: query.text, after: query.after, limit: query.limit)
            return ConsolePage(records: page.elements.map(\.json), next: page.next)
        }
    }

    package func profileCounters() -> [ProfileRecord] { profiles }
    package func pipeCounters() -> [PipeRecord] { pipes }
}
