public import BINMessages
public import BINWire

/// An action that the caller of a ``GossipMember`` must perform, in the order of ``GossipMember/actions``.
public enum GossipAction: Sendable {
    /// Send a packet. Ignore errors, because a later round makes up for lost packets.
    case send(GossipPacket)
    /// Write these bytes to disk in place of earlier ones, and only then perform the next actions. After a restart,
    /// pass them to ``GossipMember/init(_:memory:seed:at:)``.
    case store([UInt8])
    case event(GossipEvent)
}

extension GossipAction {
    /// The flag whose memory must be on disk before the action. A request needs none, because its lease begins with an event.
    package var flag: WireName? {
        switch self {
        case .event(.acquired(let flag, _)), .event(.lost(let flag, _)): return flag
        case .send(let packet):
            guard case .leaseAnswer(let sequence, _, let flag, _) = packet.message else { return nil }
            // Quorums follow the name (GS-56).
            guard sequence < 0, let end = flag.bytes.lastIndex(of: 0) else { return flag }
            return WireName(bytes: Array(flag.bytes[..<end]))
        case .event, .store: return nil
        }
    }
}

/// A packet to send, and its destination.
public struct GossipPacket: Sendable {
    public enum Target: Hashable, Sendable {
        /// A member, with the text of its URL.
        case member(Int32, url: [UInt8])
        /// A configured neighbour. Its node ID may be unknown.
        case neighbour(BINEndpoint)
        /// The sender of a received packet. The answer uses the same connection or, for a datagram, goes to its source.
        case source(PacketSource)
    }

    public var target: Target
    /// Whether to send the packet over a stream (TCP or TLS) instead of as a datagram.
    public var isStream: Bool
    package var message: GossipMessage
    package var cluster: Int32
    package var sender: Int32
    /// The ID of the node that this packet answers; 0 if it is not an answer. The node may be unknown to the cluster.
    var answered: Int32 = 0

    /// The ID of the receiving node; 0 if unknown.
    public var destination: Int32 { if case .member(let node, _) = target { node } else { answered } }
    /// The length of the packet before encryption, in bytes.
    public var size: Int { message.size }
    public var kind: MessageKind { message.kind }

    /// Whether the packet requests or grants a lease. Do not send it while ``GossipAction/store(_:)`` fails.
    package var isLease: Bool { kind == .leaseRequest || kind == .leaseAnswer }
}

/// A change among the members, or in the flags that this node owns.
public enum GossipEvent: Hashable, Sendable {
    /// This node has received the shared state of the cluster.
    case joined
    /// A new member appeared, or a member is alive again.
    case memberUp(Int32)
    /// A member does not answer. If it stays silent, ``memberDown(_:)`` follows.
    case memberSuspected(Int32)
    case memberDown(Int32)
    case memberLeft(Int32)
    /// This node forgot a member that was down or had left.
    case memberForgotten(Int32)
    /// A member set, changed or deleted keys in its shared state.
    case stateChanged(Int32, keys: [[UInt8]])
    /// Another node probably uses the ID of this node.
    case identityConflict
    /// This node now owns the flag. The fencing number rises with each new owner.
    case acquired(WireName, fence: UInt64)
    /// This node no longer owns the flag.
    case lost(WireName, FlagLossReason)
    case refused(GossipRefusal)
}

/// The reason why this node no longer owns a flag.
public enum FlagLossReason: Hashable, Sendable {
    /// Another node owns the flag under a higher fencing number.
    case outranked(by: Int32)
    /// This node gave the flag up, because a node that precedes it in ``FlagConfiguration/preferred`` is back.
    case handedBack
    /// The caller gave the flag up.
    case handedOver
    /// No majority of voters renewed the lease in time. If an external system such as etcd assigns the flag, the lease
    /// expired or was revoked there.
    case leaseExpired
    /// This node is leaving the cluster.
    case leaving
    /// The clock of this node was far ahead when it got the flag, so other nodes ignore the fencing number (GS-7).
    case clockCorrected
}

/// The reason why a received packet was refused.
public enum GossipRefusal: Error, Hashable, Sendable {
    case malformed
    /// The packet is addressed to another cluster or node, or names this node as its source.
    case misrouted
    /// The packet names a member as its source, but came from another address. Only members that are down or have left
    /// may change their address.
    case wrongAddress
    /// The packet contains an impossible value, or its content exceeds a limit.
    case implausible
    /// This node has keys, and none of them decrypts the packet. Or it has no keys, and the packet is encrypted.
    case unreadable
    /// The packet was received before, or it is so old that this node cannot rule that out.
    case replayed
    /// The clock of the packet's sender differs from that of this node by more than five minutes.
    case wrongClock
    /// The connection has no TLS although this node requires it, or its certificate does not name the packet's sender.
    case wrongCertificate
    case tooManyMembers
}

/// The reason why this node's shared state was not changed.
public enum GossipStateError: Error, Hashable, Sendable {
    /// The key is empty, too long, or reserved for the gossip itself.
    case badKey
    /// The state would exceed the limits in ``GossipLimits``.
    case full
    case hasLeft
}
