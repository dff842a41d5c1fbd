public import BINMessages
package import BINWire

/// The messages that a release uses in a cluster, and their layouts (Spec/clusterer.md, dialects).
package struct Dialect: Hashable, Sendable {
    package let release: Release
    /// The layout of the messages about the cluster itself; nil in release 2.2, which sends no such messages.
    package let layout: ClustererLayout?
    let messages: ReleaseMessages

    /// - Throws: ``ConfigurationFault/noMembership(_:)`` for release 2.1, whose servers do not form a cluster.
    package init(_ release: Release) throws(ConfigurationFault) {
        guard release >= Release(2, 2, 0) else { throw .noMembership(release) }
        self.release = release
        messages = ReleaseMessages(release)
        self.layout = ClustererLayout.allCases.first { $0.releases.contains(release) }
        guard layout != nil || release < Release(2, 3, 0) else { throw .noMembership(release) }
    }

    package var framing: Framing { layout == nil ? .v2_2 : .v2_3 }

    /// The maximum length of an accepted packet, in bytes (FR-26).
    package var maximumLength: Int {
        release >= Release(4, 0, 0) ? Framing.maximumLengthSince4_0 : Framing.maximumLength
    }

    /// Whether the release can send packets to other clusters.
    package var hasBridges: Bool { release >= Release(4, 0, 0) }

    /// Checks that nodes of these releases can work in one cluster. Every release must support all flooded messages,
    /// because nodes forward them unchanged. Other messages about the cluster may be unsupported, but not misread.
    static func check(_ releases: Set<Release>) throws(ConfigurationFault) {
        let ordered = releases.sorted()
        for sender in ordered {
            for receiver in ordered where sender != receiver {
                let judged = Compatibility(from: sender, to: receiver).entries
                for entry in judged where entry.capability.hasPrefix("clusterer") {
                    let isFlooded = entry.capability != "clusterer-extra"
                    guard entry.verdict == .corrupts || isFlooded && entry.verdict != .works else { continue }
                    let reason = entry.detail.isEmpty ? "\(entry.verdict)" : entry.detail
                    throw .releasesMisread(sender: sender, receiver: receiver, reason: "\(entry.message): \(reason)")
                }
            }
        }
    }
}

/// The reason why a configuration of a cluster member is invalid.
public enum ConfigurationFault: Error, Hashable, Sendable {
    /// The release does not support clusters.
    case noMembership(Release)
    /// Nodes that run `receiver` would misread packets of nodes that run `sender`.
    case releasesMisread(sender: Release, receiver: Release, reason: String)
    /// The ID of a node or cluster is below 1 (RX-24).
    case badID(Int32)
    case duplicateNode(Int32)
    /// The number of nodes, including this one, exceeds the limit.
    case tooManyNodes(Int)
    /// A node has more capabilities than the protocol allows.
    case tooManyCapabilities(Int)
    /// The name of a capability or tag is empty or too long.
    case badName(WireName)
    /// A sync is configured for a capability that this release cannot sync (CL-82).
    case noSync(WireName, Release)
}

extension ConfigurationFault: CustomStringConvertible {
    public var description: String {
        switch self {
        case .noMembership(let release): "\(release) does not support clusters"
        case .releasesMisread(let sender, let receiver, let reason):
            "\(receiver) misreads packets of \(sender): \(reason)"
        case .badID(let id): "invalid ID \(id): IDs of nodes and clusters must be 1 or higher"
        case .duplicateNode(let id): "two nodes have the ID \(id)"
        case .tooManyNodes(let count): "\(count) nodes are more than the limit of the cluster"
        case .tooManyCapabilities(let count): "\(count) capabilities are more than the limit of a node"
        case .noSync(let name, let release): "\(name) cannot be synced in \(release), so its data cannot be requested"
        case .badName(let name): "invalid name '\(name)': it must have 1 to \(WireName.maximumLength) bytes"
        }
    }
}
