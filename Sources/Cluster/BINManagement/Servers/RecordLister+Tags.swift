import BINFormats
package import BINReplica
import ManagementProtocol

extension RecordLister {
    /// The number of dialogs in one page, and the number of pages after which a search gives up.
    private static let tagSearch = (pageSize: 500, pages: 250)

    /// Returns an answered call without a sharing tag; nil if there is none. Throws an error if that stays unknown.
    ///
    /// Reads pages, so that the server is never busy for long, and ends at the first such call.
    package func untaggedCall() async throws(ManagementError) -> Dialog? {
        try await server.client.commands(within: .seconds(5))
        // The first dialogs show whether contexts are safe to list (MI-11).
        var range = 0..<Self.shortPage
        var size = server.client.address.usesDatagrams ? Self.shortPage : Self.tagSearch.pageSize
        for _ in 0..<Self.tagSearch.pages {
            let hasContext = mayListContexts
            guard let items = try await page(range, withContext: hasContext)?.items else {
                guard range.count > 4 else { throw .refused("its calls do not fit into an answer") }
                size = max(range.count / 4, 4)
                range = range.lowerBound..<range.lowerBound + size
                continue
            }
            let calls = items.compactMap { Dialog(listed: $0) }.filter(\.isAnswered)
            let isLast = items.count < range.count
            let hasVariables = calls.isEmpty || hasContext && items.allSatisfy { $0["context"] != nil }
            guard hasVariables, isLast || !items.contains(where: \.hasQoSContext) else {
                throw .refused("it cannot list the variables of its calls")
            }
            if let call = calls.first(where: { $0.sharingTag == nil }) { return call }
            if isLast { return nil }
            // Positions shift while calls end, so the pages overlap.
            let start = range.upperBound - range.count / 4
            range = start..<start + size
        }
        throw .refused("it has too many calls to list")
    }
}
