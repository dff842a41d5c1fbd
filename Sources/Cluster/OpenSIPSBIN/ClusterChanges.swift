import BINMessages
public import BINReplica
import BINWire

/// The changes of a ``Cluster``. It ends when the task is cancelled or the cluster is left.
public struct ClusterChanges: AsyncSequence, Sendable {
    private var selection = ChangeSelection()
    private var cursor: ChangeCursor?
    private let makeReader: @Sendable (ChangeCursor?, _ isDetailed: Bool) -> any BatchReader

    init(resuming makeReader: @escaping @Sendable (ChangeCursor?, Bool) -> any BatchReader) {
        self.makeReader = makeReader
    }

    /// Creates a stream that has no cursors.
    init(makeReader: @escaping @Sendable (Bool) -> ChangeReader) {
        self.init(resuming: { cursor, isDetailed in ChangeReader.unless(cursor) { makeReader(isDetailed) } })
    }

    /// The same changes, each with its time, its node and the previous value.
    public var detailed: DetailedChanges { DetailedChanges(changes: self) }

    /// Returns the detailed changes after a place in the stream of an earlier run. This needs an agent.
    ///
    /// If no agent has all of them, the stream begins with a change that ``DetailedChange/isReset``.
    /// - Parameter cursor: the latest ``DetailedChange/cursor`` that the program has stored; nil to begin with the records.
    public func resuming(after cursor: ChangeCursor?) -> DetailedChanges {
        var changes = self
        changes.cursor = cursor
        return changes.detailed
    }

    /// Returns the stream without the contacts of other addresses of record, and without the dialogs of other calls.
    /// - Parameters:
    ///   - aors: URIs, or names in the form of the servers; nil for all contacts.
    ///   - callIDs: nil for all dialogs.
    public func only(aors: [String]? = nil, callIDs: [String]? = nil) -> ClusterChanges {
        var changes = self
        changes.selection = selection.only(aors: aors, callIDs: callIDs)
        return changes
    }

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let reader: any BatchReader
        fileprivate let selection: ChangeSelection
        fileprivate var changes: ArraySlice<ClusterChange> = []
        /// The details of the change that was returned last, and of ``changes``. The caller takes them.
        var details: ArraySlice<ChangeDetails> = []
        fileprivate var difference: ReplicaDifference?

        /// Whether the next change may take a while. Output should be flushed before it.
        package var isDrained: Bool { changes.isEmpty }

        public mutating func next() async throws(ClusterError) -> ClusterChange? { try await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(ClusterError) -> ClusterChange? {
            while !Task.isCancelled {
                if let change = changes.popFirst() { return change }
                if let batch = difference?.next() {
                    take(batch, difference?.details ?? [])
                    // A large difference must not keep the member from answering PINGs.
                    await Task.yield()
                    continue
                }
                difference = nil
                switch try await reader.next() {
                case .changes(let batch, let details): take(batch, details)
                case .difference(let next): difference = next
                case nil: return nil
                }
            }
            return nil
        }

        private mutating func take(_ batch: [ClusterChange], _ all: [ChangeDetails]) {
            (changes, details) = (batch[...], all[...])
            guard selection.aors != nil || selection.callIDs != nil else { return }
            let places = batch.indices.filter { [selection] in selection.admits(batch[$0]) }
            changes = places.map { batch[$0] }[...]
            if !all.isEmpty { details = places.map { all[$0] }[...] }
        }
    }

    public func makeAsyncIterator() -> AsyncIterator { makeAsyncIterator(isDetailed: false) }

    func makeAsyncIterator(isDetailed: Bool) -> AsyncIterator {
        AsyncIterator(reader: makeReader(cursor, isDetailed), selection: selection)
    }
}

/// The phones and calls that a stream is limited to.
struct ChangeSelection: Sendable {
    var aors: Set<[UInt8]>?
    var callIDs: Set<[UInt8]>?

    func only(aors texts: [String]?, callIDs ids: [String]?) -> ChangeSelection {
        func narrowed(_ former: Set<[UInt8]>?, to texts: [String]?) -> Set<[UInt8]>? {
            texts.map { Set($0.map(\.binBytes)) }.map { former?.intersection($0) ?? $0 } ?? former
        }
        let names = texts?.flatMap { PhoneAddress.names(of: $0, usesDomains: nil) }
        return ChangeSelection(aors: narrowed(aors, to: names), callIDs: narrowed(callIDs, to: ids))
    }

    func admits(_ change: ClusterChange) -> Bool {
        guard aors != nil || callIDs != nil else { return true }
        return switch change.record {
        case .contact(let contact): aors?.contains(contact.aor.name.binBytes) != false
        case .dialog(let dialog): callIDs?.contains(dialog.callID.binBytes) != false
        default: true
        }
    }
}

extension ChangeCursor {
    package init(checking text: String) throws(ClusterError) {
        guard let cursor = ChangeCursor(text) else {
            throw ClusterError(.invalidSetting, "'\(String(text.prefix(80)).printable)' is not the cursor of a change")
        }
        self = cursor
    }
}
