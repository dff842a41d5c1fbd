// The cluster member is a module of its own, so that programs can use it without gossip, failover and relay.
@_exported public import BINMember
