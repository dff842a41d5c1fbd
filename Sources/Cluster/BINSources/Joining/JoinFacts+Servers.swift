package import BINCluster
package import BINFormats
package import BINManagement
package import BINMessages
package import BINReplica
import BINWire
package import ManagementProtocol
package import ServerFacts

extension JoinFacts {
    /// Creates the facts of a server, without its calls.
    /// - Parameter settings: nil if its configuration file was not read.
    package init(of node: Int32, _ listing: ClusterListing, release: Release?, _ settings: ServerSettings?) {
        self.init(of: node, calls: .unknown("its calls were not read"))
        self.release = release
        // A disabled capability can be enabled at any time.
        sharesDialogs =
            listing.capabilities[CapabilityName.dialogs] != nil
            || listing.disabledCapabilities.contains(CapabilityName.dialogs)
        hasBackupTag = listing.tags.values.contains(false)
        syncsByItself = settings?.syncsDialogsByItself
    }

    package var json: JSONValue {
        func flag(_ value: Bool?) -> JSONValue { value.map { .bool($0) } ?? .null }
        let tags: (word: JSONValue, reason: JSONValue) =
            switch calls {
            case .tagged: ("tagged", .null)
            case .untagged: ("untagged", .null)
            case .unknown(let reason): ("unknown", .string(reason))
            }
        return [
            "node": .of(node), "release": release.map { .string("\($0)") } ?? .null,
            "sharesDialogs": flag(sharesDialogs), "hasBackupTag": flag(hasBackupTag), "autoSync": flag(syncsByItself),
            "calls": tags.word, "reason": tags.reason,
        ]
    }

    /// A member that cannot be read is unknown.
    package init?(json object: JSONValue) {
        func flag(_ name: String) -> Bool? { if case .bool(let value)? = object[name] { value } else { nil } }
        guard let node = object["node"]?.int32 else { return nil }
        switch object.text(of: "calls") {
        case "tagged": self.init(of: node, calls: .tagged)
        case "untagged": self.init(of: node, calls: .untagged)
        default: self.init(of: node, calls: .unknown(String(object.text(of: "reason").prefix(300)).printable))
        }
        release = Release(object.text(of: "release"))
        sharesDialogs = flag("sharesDialogs")
        hasBackupTag = flag("hasBackupTag")
        syncsByItself = flag("autoSync")
    }
}

extension JoinFacts.Calls {
    /// Looks at the calls of a current copy.
    package init(in dialogs: DialogStore) {
        self = .tagged
        for handle in dialogs.handles {
            guard let call = dialogs.dialog(handle), call.sharingTag == nil else { continue }
            guard call.unlistedFields.contains("vars") else {
                self = .untagged
                return
            }
            self = .unknown("the variables of a call are unknown")
        }
    }

    /// Asks the management interface of a server.
    package init(listedBy server: Server, in group: ServerGroup) async {
        do {
            self = try await RecordLister(of: server, in: group).untaggedCall() == nil ? .tagged : .untagged
        } catch {
            self = .unknown("\(error)")
        }
    }
}
