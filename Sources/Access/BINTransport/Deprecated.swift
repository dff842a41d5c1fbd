// Former names, which released programs use.

@available(*, deprecated, renamed: "PacketLossReason")
public typealias LossReason = PacketLossReason
