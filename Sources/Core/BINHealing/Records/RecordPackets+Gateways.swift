import BINMessages
import BINWire

// The states of gateways in packets (Spec/dispatcher.md, drouting.md and load_balancer.md).

extension RecordPackets {
    private static let capabilities = Gateway.Module.allCases.map { (module: $0, name: Array($0.capability.utf8)) }

    /// Returns the state that a packet sets; nil for other packets.
    package func gateway(in packet: [UInt8]) -> Gateway? {
        func text(_ text: Text) -> [UInt8] { Array(packet[text.range]) }
        guard let (kind, body, header) = message(in: packet), kind == .other, header.version == 1,
            let module = Self.capabilities.first(where: { $0.name[...] == packet[header.capability.range] })?.module
        else { return nil }
        switch (module, header.type) {
        case (.dispatcher, 1):
            // A change to inactive also clears the bit for probing, which says nothing by itself.
            guard let update = decode(DispatcherStatusUpdate.self, packet, body, .sync),
                update.state & (update.type == 0 ? 1 : 3) != 0
            else { return nil }
            return Gateway(
                module: .dispatcher, partition: text(update.partition), number: update.set, name: text(update.address),
                state: update.type == 0 ? .working : .init(dispatcherFlags: update.state))
        case (.gateway, 1):
            return decode(GatewayStatusUpdate.self, packet, body, .b).map {
                Gateway(
                    module: .gateway, partition: text($0.partition), name: text($0.gateway),
                    state: .init(flags: $0.statusFlags))
            }
        case (.gateway, 2):
            return decode(CarrierStatusUpdate.self, packet, body, .b).map {
                Self.carrier(text($0.carrier), in: text($0.partition), flags: $0.statusFlags)
            }
        case (.balancer, 1):
            return decode(LoadBalancerStatusUpdate.self, packet, body, .sync).map { Self.balanced($0.content, packet) }
        default: return nil
        }
    }

    /// Returns the state in a chunk of a sync; nil if that is damaged, or has no gateway.
    package func gateway(inChunk chunk: [UInt8], of capability: String) -> Gateway? {
        func text(_ text: Text) -> [UInt8] { Array(chunk[text.range]) }
        switch capability {
        case Gateway.Module.dispatcher.capability:
            return decode(DispatcherSyncChunk.self, chunk, chunk.indices, .sync).map {
                Gateway(
                    module: .dispatcher, partition: text($0.partition), number: $0.set, name: text($0.address),
                    state: .init(dispatcherFlags: $0.state))
            }
        case Gateway.Module.gateway.capability:
            guard let message = decode(DroutingSyncChunk.self, chunk, chunk.indices, .b) else { return nil }
            let (partition, id, flags) = (text(message.partition), text(message.id), message.statusFlags)
            return message.isGateway == 0
                ? Self.carrier(id, in: partition, flags: flags)
                : Gateway(module: .gateway, partition: partition, name: id, state: .init(flags: flags))
        case Gateway.Module.balancer.capability:
            return decode(LoadBalancerSyncChunk.self, chunk, chunk.indices, .sync).map {
                Self.balanced($0.content, chunk)
            }
        default: return nil
        }
    }

    private static func carrier(_ id: [UInt8], in partition: [UInt8], flags: Int32) -> Gateway {
        let isOff = flags & DroutingLayout.b.carrierOff != 0
        return Gateway(module: .carrier, partition: partition, name: id, state: isOff ? .off : .working)
    }

    private static func balanced(_ status: LoadBalancerStatus, _ texts: [UInt8]) -> Gateway {
        Gateway(
            module: .balancer, number: status.group, name: Array(texts[status.uri.range]),
            state: .init(flags: status.statusFlags))
    }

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
