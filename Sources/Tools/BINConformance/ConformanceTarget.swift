package import BINMessages
package import BINWire

/// The node under test, and the settings of the runner.
package struct ConformanceTarget: Sendable {
    package enum Role: Sendable {
        /// A member of an OpenSIPS cluster.
        case member
        /// See `Spec/extensions/gossip.md`.
        case gossipMember
        /// See `Spec/extensions/ack.md`.
        case acknowledgingReceiver
        /// See `Spec/extensions/table.md`.
        case tableProducer
    }

    /// The address at which the target listens, with the transport `bin:`.
    package var endpoint: BINEndpoint
    /// The OpenSIPS release of the target, 2.4 or later. It must be set, because packets do not contain it.
    package var release: Release
    package var cluster: Int32
    /// The id of the runner's first node, at least 1. Further nodes use about thirty of the following ids.
    package var node: Int32
    /// The local address of the runner's first node. On 127.0.0.0/8, each further node has the next address.
    package var host: String
    /// The port of the runner's first node; 0 lets the system choose. The second node uses the same port if it has
    /// another address, and otherwise the next port.
    package var port = 0
    package var level = ConformanceLevel.full
    /// Whether to run cases with invalid packets, which may crash a target with bugs.
    package var isHostile = false
    package var role = Role.member
    /// The name of a sharing tag that is active on the target (CL-63).
    package var activeTag: String?
    /// The SIP socket of the target that the test dialogs name, such as `udp:10.0.0.1:5060`; nil for port 5060 of the
    /// target's address. Servers refuse dialogs that name a socket of another server (DL-20).
    package var sipSocket: String?
    /// The seed for the random packets of the cases.
    package var seed: UInt64 = 1
    /// The time limit for reactions that depend on a timer of the target. Other reactions have a third of this time.
    package var patience: Duration = .seconds(15)
    package var unixTime: @Sendable () -> Int64

    package init(
        endpoint: BINEndpoint, release: Release, cluster: Int32, node: Int32, host: String,
        unixTime: @escaping @Sendable () -> Int64
    ) {
        self.endpoint = endpoint
        self.release = release
        self.cluster = cluster
        self.node = node
        self.host = host
        self.unixTime = unixTime
    }

    /// The reason why the target cannot be tested with these settings; nil if it can.
    package var fault: String? {
        if endpoint.transport != .bin { return "cannot test \(endpoint): only bin: targets are supported" }
        if role == .member, layout == nil { return "cannot test \(release): only 2.4 and later are supported" }
        if cluster < 1 || node < 1 { return "ids of clusters and nodes must be 1 or more" }
        if node > Int32.max - 1000 {
            return "the node id must be at most \(Int32.max - 1000): the runner uses ids after it"
        }
        return nil
    }

    /// The time limit for reactions that do not depend on a timer of the target.
    var promptness: Duration { patience / 3 }

    /// The layout of cluster messages in the target's release; nil for releases that cannot be tested.
    var layout: ClustererLayout? { ReplicationLayouts(release).sync }

    /// The maximum length of a packet that the target accepts, in bytes (FR-26).
    var maximumLength: Int {
        release >= Release(4, 0, 0) ? Framing.maximumLengthSince4_0 : Framing.maximumLength
    }

    /// Returns the local address of the runner's node whose id is `node + offset`.
    func host(at offset: Int) -> String {
        let parts = host.split(separator: ".").compactMap { UInt8($0) }
        guard isLoopback, parts.count == 4 else { return host }
        return "127.\(parts[1]).\(parts[2]).\((Int(parts[3]) - 1 + offset) % 254 + 1)"
    }

    /// Returns the local port of the runner's node whose id is `node + offset`; 0 lets the system choose.
    func port(at offset: Int) -> Int {
        guard port != 0, offset < 2 else { return 0 }
        return host(at: offset) == host ? port + offset : port
    }

    /// Whether the runner is on 127.0.0.0/8, where each of its nodes gets its own address.
    package var isLoopback: Bool {
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts[0] == "127" && parts.allSatisfy { UInt8($0) != nil }
    }
}
