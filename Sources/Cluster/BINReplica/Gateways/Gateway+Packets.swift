import BINMessages
import BINWire

// The states of gateways in packets (Spec/dispatcher.md, drouting.md and load_balancer.md).

extension Gateway {
    private static let modules = Module.allCases.map { (module: $0, name: Array($0.capability.utf8)) }

    /// Returns the state that a packet sets; nil for other packets.
    package static func set(by packet: [UInt8]) -> Gateway? {
        func text(_ text: Text) -> [UInt8] { Array(packet[text.range]) }
        let bytes = unsafe packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3), header.length == packet.count,
            header.version == 1,
            let module = modules.first(where: { $0.name[...] == packet[header.capability.range] })?.module,
            let body = try? OpenedPacket(bytes, header).body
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
                carrier(text($0.carrier), in: text($0.partition), flags: $0.statusFlags)
            }
        case (.balancer, 1):
            return decode(LoadBalancerStatusUpdate.self, packet, body, .sync).map { balanced($0.content, packet) }
        default: return nil
        }
    }

    /// Returns the state in a chunk of a sync; nil if that is damaged, or has no gateway.
    package static func listed(in chunk: [UInt8], of capability: String) -> Gateway? {
        func text(_ text: Text) -> [UInt8] { Array(chunk[text.range]) }
        switch capability {
        case Module.dispatcher.capability:
            return decode(DispatcherSyncChunk.self, chunk, chunk.indices, .sync).map {
                Gateway(
                    module: .dispatcher, partition: text($0.partition), number: $0.set, name: text($0.address),
                    state: .init(dispatcherFlags: $0.state))
            }
        case Module.gateway.capability:
            guard let message = decode(DroutingSyncChunk.self, chunk, chunk.indices, .b) else { return nil }
            let (partition, id, flags) = (text(message.partition), text(message.id), message.statusFlags)
            return message.isGateway == 0
                ? carrier(id, in: partition, flags: flags)
                : Gateway(module: .gateway, partition: partition, name: id, state: .init(flags: flags))
        case Module.balancer.capability:
            return decode(LoadBalancerSyncChunk.self, chunk, chunk.indices, .sync).map {
                balanced($0.content, chunk)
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

    private static func decode<M: Message>(_: M.Type, _ bytes: [UInt8], _ range: Range<Int>, _ layout: M.Layout) -> M? {
        try? unsafe M(decoding: bytes.span.bytes, range: range, in: layout)
    }
}
