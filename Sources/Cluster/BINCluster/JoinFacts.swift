package import BINMessages

/// The facts about one server that decide whether a new node can cost it calls (DL-35). Nil means unknown.
package struct JoinFacts: Hashable, Sendable {
    /// The sharing tags of the answered calls.
    package enum Calls: Hashable, Sendable {
        /// Each call has a tag, or there is no call.
        case tagged
        case untagged
        /// The value says why, as a phrase after "because".
        case unknown(String)
    }

    package let node: Int32
    package var release: Release?
    package var sharesDialogs: Bool?
    package var hasBackupTag: Bool?
    /// Whether `cluster_auto_sync` is other than 0.
    package var syncsByItself: Bool?
    package var calls: Calls

    package init(of node: Int32, calls: Calls) {
        self.node = node
        self.calls = calls
    }

    /// Whether a new node can make the server sync its dialogs. Only then do its ``calls`` matter.
    package var maySync: Bool {
        let hasAutomaticSync = release.map { $0 >= Release(3, 2, 0) }
        return ![hasAutomaticSync, sharesDialogs, hasBackupTag, syncsByItself].contains(false)
    }
}
