/// The watches of the kinds that servers also change without a packet.
struct SilentChanges: Sendable {
    var gateways = GatewayWatch()
    var cache = CacheWatch()

    /// Notes that states can have changed back and forth while the agent did not look.
    mutating func forget() {
        gateways.forgetStates()
        cache.forget()
    }
}
