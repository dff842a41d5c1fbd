import BINMessages
import BINReplica
import BINWire

extension Gateway {
    var key: RecordVersion.Key {
        let name = [module.rawValue] + [UInt8](littleEndian: number) + partition + [0] + name
        return .init(group: .init(kind: .gateway, name: name), name: [], instance: [])
    }
}

extension RecordPackets {
    /// Returns the packets that give a gateway its state, whichever it had. The last one alone tells that state.
    func packets(setting gateway: Gateway) -> [[UInt8]] {
        let texts = gateway.partition + gateway.name
        let (partition, name) = (Text(0..<gateway.partition.count), Text(gateway.partition.count..<texts.count))
        switch gateway.module {
        case .dispatcher:
            // A server ignores the bit for probing while the one for inactive is set.
            let steps: [(type: Int32, bits: Int32)] =
                gateway.state == .working ? [(0, 7)] : gateway.state == .failed ? [(0, 1), (1, 2)] : [(1, 1)]
            return steps.compactMap { step in
                var update = DispatcherStatusUpdate()
                (update.partition, update.set, update.address) = (partition, gateway.number, name)
                (update.type, update.state) = step
                return encode(update, .sync, texts)
            }
        case .gateway:
            var update = GatewayStatusUpdate()
            (update.partition, update.gateway, update.statusFlags) = (partition, name, gateway.state.flags)
            return encode(update, .b, texts).map { [$0] } ?? []
        case .carrier:
            var update = CarrierStatusUpdate()
            (update.partition, update.carrier) = (partition, name)
            update.statusFlags = gateway.state == .working ? 0 : DroutingLayout.b.carrierOff
            return encode(update, .b, texts).map { [$0] } ?? []
        case .balancer:
            var update = LoadBalancerStatusUpdate()
            (update.content.group, update.content.uri) = (gateway.number, name)
            update.content.statusFlags = gateway.state.flags
            return encode(update, .sync, texts).map { [$0] } ?? []
        }
    }
}
