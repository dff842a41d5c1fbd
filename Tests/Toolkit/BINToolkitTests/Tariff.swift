import BINToolkit
import Foundation
import Synchronization
import TestSupport

struct Tariff: Codable, Equatable, TableRow {
    static let capability = "acme-tariffs"
    let id: String
    var price: Decimal
}

/// The changes of a copy, as short texts.
final class ChangeLog: Sendable {
    private let lines = Mutex<[String]>([])

    func follow(_ copy: TableCopy<Tariff>) async {
        for await change in copy.changes() {
            let words = "\(change)".split(separator: " ", maxSplits: 1)
            let line = change.row.map { "\(words[0]) \($0.id)=\($0.price)" } ?? "\(change)"
            lines.withLock { $0.append(line) }
        }
    }

    /// Waits for a line with this beginning.
    func has(_ beginning: String) async -> Bool {
        await happens { lines.withLock { $0.contains { $0.hasPrefix(beginning) } } }
    }

    /// Returns the changes of rows, and forgets all lines. A busy machine can make a copy stale at any time.
    func takeRows() -> [String] {
        lines.withLock { exchange(&$0, with: []) }.filter { $0 != "current" && !$0.hasPrefix("stale") }
    }
}

extension TableCopy {
    func reach(_ table: ReplicatedTable<some TableRow>) async throws {
        try await waitUntilCurrent(revision: table.revision, within: busyLimit)
    }
}
