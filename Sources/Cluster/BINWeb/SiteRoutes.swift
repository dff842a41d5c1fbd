/// The paths of a gossip member. A key follows ``values``.
package enum GossipRoute {
    package static let members = "/members"
    package static let owners = "/owners"
    package static let state = "/state"
    package static let values = "/state/"
    package static let events = "/events"
}

/// The paths of a failover node. A tag follows ``tags``, and the id of a node follows ``drained``.
package enum FailoverRoute {
    package static let status = "/failover"
    package static let tags = "/tags/"
    package static let serving = "/serving/"
    package static let drained = "/drained/"
}
