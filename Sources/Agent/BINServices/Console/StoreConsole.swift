package import BINAnalysis
package import BINCapture
import BINFormats
import BINReplica
package import BINStore
import BINTransport
import NIOHTTP1
import NIOPosix

/// The store of a mirror for the console. It has the latest contacts, dialogs and counters, but neither nodes nor a past.
package struct StoreConsole: ConsoleModel {
    private let store: StoreLocation
    package let events = EventLog()

    package init(_ store: StoreLocation) { self.store = store }

    package var isStore: Bool { true }
    package var isLive: Bool { false }
    package var staleness: String? {
        get async throws { try await NIOThreadPool.singleton.offload { try store.currency().doubt } }
    }
    package var rates: TrafficRates { TrafficRates() }
    package var period: ClosedRange<CaptureTime> {
        let now = CaptureTime.now
        return now...now
    }

    package func picture(at time: CaptureTime?) throws -> ClusterPicture { throw ConsoleProblem.unknownToStore }
    package func story(of subject: Timeline.Subject) throws -> ClusterStory { throw ConsoleProblem.unknownToStore }

    package func data(at time: CaptureTime?) throws -> any ConsoleData {
        guard time == nil else {
            throw ConsoleProblem(.badRequest, "a store has only the latest records, so 'at' cannot be used")
        }
        return StoredData(store: store, time: .now)
    }
}

extension ConsoleProblem {
    fileprivate static var unknownToStore: ConsoleProblem {
        ConsoleProblem(
            .notFound,
            "a store has only contacts, calls and counters: for nodes, links and the past, show a live cluster or a capture"
        )
    }
}

private struct StoredData: ConsoleData {
    let store: StoreLocation
    let time: CaptureTime

    private var seconds: UInt64 { ReplicaTime(time).seconds }

    func counts() throws -> [JSONValue] { throw ConsoleProblem.unknownToStore }

    func contacts(ofUser name: String) async throws -> [JSONValue] {
        try await reading { try $0.contacts(of: EnteredUser(name), at: seconds) }.map(\.storedJSON)
    }

    func contacts(_ query: ConsoleQuery) async throws -> ConsolePage { try await page(of: .contacts, query) }
    func dialogs(_ query: ConsoleQuery) async throws -> ConsolePage { try await page(of: .dialogs, query) }
    func profileCounters() async throws -> [ProfileRecord] { try await reading { try $0.profiles().counters } }
    func pipeCounters() async throws -> [PipeRecord] { try await reading { try $0.pipes() } }

    private func page(of kind: RecordKind, _ query: ConsoleQuery) async throws -> ConsolePage {
        let page = try await reading {
            try $0.page(of: kind, StoreQuery(query.text, after: query.after, limit: query.limit, at: seconds))
        }
        return ConsolePage(records: page.records.map(\.storedJSON), next: page.next)
    }

    /// Runs `body` outside of the concurrency pool, because stores block their thread.
    private func reading<Result: Sendable>(
        _ body: @escaping @Sendable (StoreLocation) throws -> Result
    ) async throws -> Result {
        try await NIOThreadPool.singleton.offload { try body(store) }
    }
}
