package import BINFailover
import BINNode
package import BINProvisioning
import BINServices
package import BINWire
package import LibC
import Scheduling
package import SimulatedHosts

extension SimulatedProcess: HostInterfaces {
    private static let router = IPAddress(192, 0, 2, 200)

    package func state(of floating: TagAddress) -> InterfaceState? {
        var state = InterfaceState()
        (state.hasCarrier, state.received) = (interface.hasCarrier, interface.received)
        state.address = interface.addresses.contains(floating.address) ? .usable : .absent
        return interface.exists ? state : nil
    }

    package func perform(_ action: AddressKeeper.Action, on floating: TagAddress) throws(SystemError) {
        guard isAlive else { return }
        switch action {
        case .add where interface.refusesAddresses: throw SystemError(code: EPERM)
        case .add:
            interface.addresses.append(floating.address)
            interface.expiries[floating.address] = nil
        case .remove: interface.addresses.removeAll { $0 == floating.address }
        case .announce: interface.announce(floating.address)
        }
    }

    package func limit(_ floating: TagAddress, to lifetime: Duration?) {
        if isAlive { interface.expiries[floating.address] = lifetime.map { .now + $0 } }
    }

    package func neighbours(of floating: TagAddress) -> [NeighbourWatch.Neighbour] {
        [Self.router, IPAddress(198, 51, 100, 1)].map {
            .init($0, isReachable: interface.isConnected || $0 == Self.router && interface.hearsRouter)
        }
    }

    package func ask(_ neighbour: IPAddress, beside floating: TagAddress) {}

    package func ping(_ neighbour: IPAddress, beside floating: TagAddress) -> @Sendable () -> Bool {
        { [hasEcho = interface.isConnected] in hasEcho }
    }

    package func changes() -> AsyncStream<Void> {
        let alarm = Alarm()
        interface.changes.add(alarm)
        return AsyncStream { try? await alarm.wait() }
    }
}

extension SimulatedProcess: SIPNetwork {
    package func answersSIP(at server: HostAndPort, within timeout: Duration) async -> Bool {
        let address = IPAddress(server.host) ?? .unspecified
        let isAnswered =
            interface.addresses.contains(address)
            ? interface.answers(at: address) : interface.isConnected && interface.router.isServed(at: address)
        try? await Task.wait(for: isAnswered ? .milliseconds(1) : timeout)
        return isAnswered
    }
}
