package import BINWire

/// The layouts of load-balancer messages (Spec/load_balancer.md). All layouts have the same fields.
package enum LoadBalancerLayout: UInt8, WireLayout {
    /// LB-A, 2.3: the header names the module.
    case module
    /// LB-A, 2.4 and 3.0: the header names a capability.
    case capability
    /// LB-A, 3.1 and later: the header names a capability, which can also be synced.
    case sync

    package var name: String { "LB-A" }

    package var releases: ReleaseSet {
        switch self {
        case .module: ReleaseSet(.series(2, 3))
        case .capability: ReleaseSet(.from((2, 4), through: (3, 0)))
        case .sync: ReleaseSet(.from((3, 1), through: (4, 1)))
        }
    }

    var capabilityName: String { self == .module ? "load_balancer" : "load_balancer-status-repl" }
}

/// The status of a destination of the load balancer.
package struct LoadBalancerStatus: FieldGroup, Hashable {
    package var group: Int32 = 0
    /// The URI of the destination. The receiver updates the destination whose stored URI is a prefix of this
    /// URI (LB-4).
    package var uri = Text()
    package var statusFlags: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: LoadBalancerLayout) throws(WireError) {
        try visitor.integer("group", &group, .plain, "number of the group")
        try visitor.text("uri", &uri, .uri, "SIP URI as provisioned")
        try visitor.integer(
            "statusFlags", &statusFlags, .destinationFlags, "4 disabled, 8 not enabled again automatically")
    }

    /// Returns whether ``statusFlags`` contains no bits except 4 and 8, the only ones that servers send (LB-1).
    package func isPlausible(in layout: LoadBalancerLayout, source: RawSpan) -> Bool { statusFlags & ~12 == 0 }
}

/// The message that announces the status of a destination (Spec/load_balancer.md, type 1).
package struct LoadBalancerStatusUpdate: SingleGroupMessage {
    package static let name: StaticString = "REPL_LB_STATUS_UPDATE"

    package var content = LoadBalancerStatus()

    package init() {}

    package static func identity(in layout: LoadBalancerLayout) -> MessageIdentity? {
        .packet(layout.capabilityName, type: 1, version: 1, routing: .trailer)
    }
}

/// The content of a sync chunk: the status of one destination (Spec/load_balancer.md, sync; 3.1 and later).
package struct LoadBalancerSyncChunk: SingleGroupMessage {
    package static let name: StaticString = "sync-chunk"

    package var content = LoadBalancerStatus()

    package init() {}

    package static func identity(in layout: LoadBalancerLayout) -> MessageIdentity? {
        layout == .sync ? .chunk(layout.capabilityName, version: 1) : nil
    }
}
