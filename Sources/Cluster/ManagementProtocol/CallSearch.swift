package import BINFormats
import BINMessages
import BINWire

/// Finds all dialogs of a Call-ID in a few pages of the list of a server. It does no I/O.
///
/// A server names only one dialog for a Call-ID. But its list is ordered by hash bucket, so the others are nearby (MI-14).
/// Positions shift while calls begin and end. Only a page that overlaps the start of the bucket, or a known dialog, counts.
package struct CallSearch: Sendable {
    package enum Step: Equatable, Sendable {
        case read(Range<Int>)
        /// The objects of all dialogs with the Call-ID.
        case found([JSONValue])
        /// The pages do not show the bucket, so only the whole list has the answer.
        case failed
    }

    private static let pageLimit = 40

    private let callID: [UInt8]
    private let pageSize: Int
    private var index = 0
    private var pages = 0
    /// The possible numbers of buckets. Each dialog rules out some.
    private var sizes = (0...30).map { 1 << $0 }
    /// The dialogs of the bucket, from its start on.
    private var seen: [UInt64: JSONValue] = [:]

    /// - Parameter pageSize: at least 4.
    package init(callID: String, pageSize: Int) { (self.callID, self.pageSize) = (callID.wireBytes, pageSize) }

    package var step: Step { pages < Self.pageLimit ? .read(index..<index + pageSize) : .failed }

    /// Takes the page that the latest step asked for.
    /// - Parameter total: the number of dialogs of the server.
    package mutating func take(_ page: [JSONValue], total: Int) -> Step {
        func bucket(_ item: JSONValue) -> Int { Int(item.dialogID >> 32) }
        func hash(_ bytes: [UInt8]) -> Int { Int(KeyHash.hash(bytes.span.bytes)) }
        func matching(_ items: [JSONValue]) -> Step {
            .found(items.filter { $0.text(of: "callid").wireBytes == callID })
        }
        pages += 1
        let (isFirst, isLast, total) = (index == 0, page.count < pageSize, min(max(total, 0), 1 << 30))
        if isFirst, isLast { return matching(page) }
        guard let first = page.first, let last = page.last else { return move(to: min(index, total) - pageSize) }
        let former = sizes.last
        for item in page {
            let hash = hash(item.text(of: "callid").wireBytes)
            sizes.removeAll { hash & ($0 - 1) != bucket(item) }
        }
        // Smaller sizes, too, fit the dialogs of low buckets.
        guard let size = sizes.last else { return .failed }
        if size != former { seen = [:] }
        let target = hash(callID) & (size - 1)
        guard isFirst || bucket(first) < target || seen[first.dialogID] != nil else {
            return move(to: index - (bucket(first) - target) * total / size - pageSize / 2)
        }
        for item in page where bucket(item) == target { seen[item.dialogID] = item }
        if isLast || bucket(last) > target { return matching(seen.sorted { $0.key < $1.key }.map(\.value)) }
        let ahead = max(0, target - bucket(last) - 1) * total / size
        return move(to: min(index + pageSize * 3 / 4 + ahead, max(index + 1, total - pageSize / 2)))
    }

    private mutating func move(to position: Int) -> Step {
        index = max(0, position)
        return step
    }
}
