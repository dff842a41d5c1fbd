import BINMessages
public import BINWire

/// A refused packet or request, with the reason and its source.
public struct Refusal: Error, Hashable, Sendable {
    public enum Reason: String, Hashable, Sendable, CaseIterable {
        case malformed
        /// The framing of the packet does not match the cluster's release.
        case wrongFraming
        case wrongCluster
        /// The ID of a node is below 1.
        case badID
        /// The packet names this node as its source. Another node uses the same ID, or the packet looped.
        case ownID
        case unknownNode
        case disabledNode
        /// The source was silent for too long, so its packets are ignored for a while (release 2.2).
        case silentNode
        case selfDisabled
        /// The source node may not send from the address that the packet came from.
        case wrongAddress
        /// The certificate of the connection names other nodes than those at this address.
        case wrongCertificate
        /// The release of the cluster does not have this type of message.
        case unknownType
        case disabledCapability
        /// The update is outdated or was received before.
        case staleUpdate
        /// The path of a flooded packet does not begin with the source node, or contains this node.
        case badPath
        /// The message refers to an unknown node.
        case namesUnknownNode
        case tooManyNodes
        case badURL
        case notPermitted
        case noBridge
        case rateLimited
        /// The packet belongs to a sync that this node did not request from its sender.
        case unexpectedSync
        /// The version of the sync does not match the sender's release.
        case syncVersion
        /// This node does not serve the capability, or does not have all its data.
        case noDonor
        case syncRunning
        case tooManyTags
        /// The name of a capability or tag is empty or too long.
        case badName
        case tooManyCapabilities
        /// The packets held back during a sync exceed the limit.
        case heldTooMuch
        /// The packet is addressed to another node, but this node does not relay packets.
        case notRelayed
        /// The packet is addressed to another node, which is unreachable.
        case noRoute
        /// Identical packets were relayed too often, which indicates a loop.
        case relayedBefore
        /// The packet is longer than the receiver accepts.
        case tooLong
    }

    public let reason: Reason
    /// The source node that the packet names; 0 if unknown.
    public let node: Int32
    /// The address from which the packet came; nil if the refusal was not caused by a packet.
    public internal(set) var address: IPAddress?
    /// The decoding error, if the reason is ``Reason/malformed``.
    public let wire: WireError?
    /// The number of refusals that were counted but not reported since the last reported one.
    package var unreported: UInt64 = 0

    init(_ reason: Reason, node: Int32 = 0, wire: WireError? = nil) {
        self.reason = reason
        self.node = node
        self.wire = wire
    }
}

struct RefusalCounts: Hashable, Sendable {
    private(set) var byReason: [Refusal.Reason: UInt64] = [:]
    private(set) var byNode: [Int32: UInt64] = [:]
    var unreported: UInt64 = 0
    var reports: RateLimit

    init(limit: Int) {
        reports = RateLimit(interval: .nanoseconds(1_000_000_000 / Int64(Swift.max(1, limit))), burst: Int64(limit))
    }

    /// Counts a refused packet. For unknown nodes, `node` is nil, because peers could invent any number of IDs.
    mutating func count(_ reason: Refusal.Reason, node: Int32?) {
        byReason[reason, default: 0] &+= 1
        if let node { byNode[node, default: 0] &+= 1 }
    }

    mutating func forget(node: Int32) { byNode[node] = nil }
}
