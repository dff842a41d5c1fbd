// The state machine is a module of its own, so that programs can use it without the gossip that `Deprecated.swift` exports.
@_exported public import ClusterProtocol
