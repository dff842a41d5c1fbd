/// The decision whether a new node of this toolkit may come up (GU-16).
package enum JoinVerdict: Hashable, Sendable {
    case harmless
    /// The server can sync its dialogs, and has calls without a tag.
    case harmful(server: Int32)
    /// The reason is a phrase after "because".
    case unknown(server: Int32, reason: String)

    /// The two ways to make a new node harmless, as an imperative phrase.
    package static let remedy = "set cluster_auto_sync of the module dialog to 0, or give each call a sharing tag"

    /// - Parameter servers: all servers in reach. Each of them syncs, whichever has the link to the node.
    package init(_ servers: [JoinFacts]) {
        self = .harmless
        for server in servers.filter(\.maySync).sorted(by: { $0.node < $1.node }) {
            switch server.calls {
            case .tagged: continue
            case .unknown(let reason): if self == .harmless { self = .unknown(server: server.node, reason: reason) }
            case .untagged:
                self = .harmful(server: server.node)
                return
            }
        }
    }

    package var isHarmful: Bool { if case .harmful = self { true } else { false } }

    /// Why the node must stay down, as a phrase after "because"; nil if it may come up.
    package var objection: String? {
        switch self {
        case .harmless: nil
        case .harmful(let server):
            "a new node can make node \(server) sync its dialogs, and delete its calls that have no sharing tag"
        case .unknown(let server, let reason):
            "it is unknown whether a new node makes node \(server) delete calls (\(reason))"
        }
    }
}

/// The reason why a command or a program does not join a cluster.
package struct JoinRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    /// Returns nil for a harmless verdict.
    /// - Parameter consent: the option with which the user overrules the verdict.
    package init?(_ verdict: JoinVerdict, unless consent: String) {
        guard let objection = verdict.objection else { return nil }
        description =
            "\(objection); joining is safe if cluster_auto_sync of the module dialog is 0, or if each call has a "
            + "sharing tag, and \(consent) joins in any case"
    }
}
