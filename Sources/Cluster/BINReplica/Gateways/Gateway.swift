import BINWire

/// A gateway or carrier of `drouting`, or a destination of `dispatcher` or `load_balancer`.
package struct Gateway: Hashable, Sendable {
    package enum Module: UInt8, CaseIterable, Sendable {
        case dispatcher, gateway, carrier, balancer

        package var capability: String {
            switch self {
            case .dispatcher: "dispatcher-status-repl"
            case .gateway, .carrier: "drouting-status-repl"
            case .balancer: "load_balancer-status-repl"
            }
        }
    }

    package enum State: Int64, Sendable {
        case working
        /// Probes or calls have failed. The server uses it again once it answers a probe.
        case failed
        /// An operator or a script has disabled it.
        case off

        /// Reads the flags of `drouting` and `load_balancer`.
        init(flags: Int32) { self = flags & 4 == 0 ? .working : flags & 8 == 0 ? .failed : .off }

        /// Reads the flags of `dispatcher` (DS-6).
        init(dispatcherFlags flags: Int32) { self = flags & 1 != 0 ? .off : flags & 2 != 0 ? .failed : .working }

        package var flags: Int32 { self == .working ? 0 : self == .failed ? 4 : 12 }
    }

    package let module: Module
    package var partition: [UInt8] = []
    /// The set or group; 0 in `drouting`.
    package var number: Int32 = 0
    /// The URI, or the id in `drouting`.
    package let name: [UInt8]
    package let state: State

    package init(module: Module, partition: [UInt8] = [], number: Int32 = 0, name: [UInt8], state: State) {
        (self.module, self.partition, self.number, self.name, self.state) = (module, partition, number, name, state)
    }

    /// The capabilities that replicate states of gateways.
    package static let capabilities = [Module.dispatcher, .gateway, .balancer].map(\.capability)

    /// The name for people, such as `dispatcher default/1 sip:10.0.0.5`.
    package var title: String {
        let (partition, name) = (String(wire: partition), String(wire: name))
        return switch module {
        case .dispatcher: "dispatcher \(partition)/\(number) \(name)"
        case .gateway: "drouting \(partition) gateway \(name)"
        case .carrier: "drouting \(partition) carrier \(name)"
        case .balancer: "load_balancer \(number) \(name)"
        }
    }
}
