import BINMessages

// Packets cannot create destinations, so these test cases change destinations that the target already has.

extension ConformanceCase {
    static var statusCases: [ConformanceCase] {
        [
            ConformanceCase(
                .statuses, 1, ["DS-4", "DS-5"], sent: "a dispatcher destination as inactive, then as active again",
                expected: "the next syncs show it"
            ) { try await switches($0, try .dispatcher($0)) },
            ConformanceCase(
                .statuses, 2, ["DS-4"], sent: "the same, with the address in capital letters",
                expected: "the next syncs show it"
            ) { try await switches($0, try .dispatcher($0)) { $0.address = $0.address.uppercased() } },
            ConformanceCase(
                .statuses, 3, ["DS-4", "DS-5"], sent: "a dispatcher destination of an unknown set as inactive",
                expected: "the next sync is unchanged"
            ) { try await ignores($0, try .dispatcher($0)) { $0.group = .max } },
            ConformanceCase(
                .statuses, 4, ["LB-5"], sent: "a load_balancer destination as disabled, then as enabled again",
                expected: "the next syncs show it"
            ) { try await switches($0, try .loadBalancer($0)) },
            ConformanceCase(
                .statuses, 5, ["LB-4"], sent: "the same, with a parameter after the URI",
                expected: "the next syncs show it"
            ) { try await switches($0, try .loadBalancer($0)) { $0.address += ";conformance=1" } },
            ConformanceCase(
                .statuses, 6, ["LB-4"], sent: "a load_balancer destination of an unknown group as disabled",
                expected: "the next sync is unchanged"
            ) { try await ignores($0, try .loadBalancer($0)) { $0.group = .max } },
            ConformanceCase(
                .statuses, 7, ["DR-5"], sent: "a gateway as disabled, then as enabled again",
                expected: "the next syncs show it"
            ) { try await switches($0, try .drouting($0, gateways: true)) },
            ConformanceCase(
                .statuses, 8, ["DR-1", "DR-5"], sent: "a carrier as disabled, then as enabled again",
                expected: "the next syncs show it"
            ) { try await switches($0, try .drouting($0, gateways: false)) },
            ConformanceCase(
                .statuses, 9, ["DR-5"], sent: "a gateway of an unknown partition as disabled",
                expected: "the next sync is unchanged"
            ) { try await ignores($0, try .drouting($0, gateways: true)) { $0.partition = "conformance-none" } },
            ConformanceCase(
                .statuses, 10, ["CL-19", "RX-8"],
                sent: "for each of the three modules, a switched destination with an unknown node as the source",
                expected: "the next sync is unchanged"
            ) { conversation in
                let modules: [ModuleStatuses] = [
                    try .dispatcher(conversation), try .loadBalancer(conversation),
                    try .drouting(conversation, gateways: true),
                ]
                var seen: [String] = []
                var skipped: SkippedCase?
                for module in modules {
                    do {
                        let verdict = try await ignores(conversation, module, from: 30_000)
                        guard case .passed(let text) = verdict else { return verdict }
                        seen.append(text)
                    } catch let reason as SkippedCase {
                        skipped = reason
                    }
                }
                if seen.isEmpty, let skipped { throw skipped }
                return .passed(seen.joined(separator: "; "))
            },
        ]
    }

    /// Toggles the state of a destination twice, and expects each change in the next sync.
    /// - Parameter rename: changes how the packets spell the address of the destination.
    private static func switches(
        _ conversation: Conversation, _ module: ModuleStatuses, _ rename: (inout SwitchedDestination) -> Void = { _ in }
    ) async throws -> ConformanceVerdict {
        let first = try await destinations(conversation, module)[0]
        var seen: [String] = []
        for isOff in [!first.isOff, first.isOff] {
            var changed = first
            changed.isOff = isOff
            rename(&changed)
            try await conversation.deliver([try module.packet(changed, nil)])
            let now = try await destinations(conversation, module).first { $0.name == first.name }
            seen.append(now.map { $0.isOff ? "off" : "on" } ?? "missing")
            guard now?.isOff == isOff else { return .failed("\(first.name) was \(seen.joined(separator: ", then "))") }
        }
        return .passed("\(first.name) was \(seen.joined(separator: ", then "))")
    }

    /// Sends a state that the target must ignore, and expects that the next sync is unchanged.
    /// - Parameter rename: makes the packet name a destination that does not exist.
    private static func ignores(
        _ conversation: Conversation, _ module: ModuleStatuses, from source: Int32? = nil,
        _ rename: (inout SwitchedDestination) -> Void = { _ in }
    ) async throws -> ConformanceVerdict {
        let before = try await destinations(conversation, module)
        var changed = before[0]
        changed.isOff.toggle()
        rename(&changed)
        try await conversation.deliver([try module.packet(changed, source)])
        let after = try await destinations(conversation, module)
        let differences = after.filter { !before.contains($0) }.map { "\($0.name) \($0.isOff ? "off" : "on")" }
        return .check(
            after == before,
            after == before
                ? "the same \(after.count) destinations" : "changed: \(differences.joined(separator: ", "))")
    }

    /// Returns the destinations in the target's sync of a module. Skips the test case if the sync has none.
    private static func destinations(
        _ conversation: Conversation, _ module: ModuleStatuses
    ) async throws -> [SwitchedDestination] {
        try conversation.requireVisibleData(of: module.capability)
        let found = try module.destinations(try await conversation.data(of: module.capability))
        guard !found.isEmpty else { throw SkippedCase("the sync of \(module.capability) has no such destination") }
        return found
    }
}

/// A destination, gateway or carrier in a sync.
private struct SwitchedDestination: Hashable {
    /// The name of the partition; empty if the module has no partitions.
    var partition = ""
    /// The number of the set or group; 0 if the module has neither.
    var group: Int32 = 0
    /// The URI of a destination, or the id of a gateway or carrier.
    var address: String
    var isOff: Bool

    var name: String { [partition, "\(group)", address].filter { $0 != "" && $0 != "0" }.joined(separator: " ") }
}

/// Reads the destinations in the syncs of a module, and builds packets that change their states.
private struct ModuleStatuses {
    let capability: String
    let destinations: ([ReceivedPacket]) throws -> [SwitchedDestination]
    /// Builds a packet with the state of a destination. The second parameter is the id of the source node; nil for the
    /// runner's first node.
    let packet: (SwitchedDestination, Int32?) throws -> [UInt8]

    static func dispatcher(_ conversation: Conversation) throws -> ModuleStatuses {
        let messages = try ModuleMessages<DispatcherLayout>(conversation)
        return ModuleStatuses(capability: "dispatcher-status-repl") { sync in
            try messages.chunks(DispatcherSyncChunk.self, in: sync).map { chunk, packet in
                SwitchedDestination(
                    partition: packet.text(chunk.partition), group: chunk.set, address: packet.text(chunk.address),
                    isOff: chunk.state & 1 != 0)
            }
        } packet: { destination, source in
            var message = DispatcherStatusUpdate()
            var texts = TextArena()
            message.partition = texts.add(destination.partition)
            message.set = destination.group
            message.address = texts.add(destination.address)
            message.type = destination.isOff ? 1 : 0
            message.state = 1
            return try messages.packet(message, texts, from: source)
        }
    }

    static func loadBalancer(_ conversation: Conversation) throws -> ModuleStatuses {
        let messages = try ModuleMessages<LoadBalancerLayout>(conversation)
        return ModuleStatuses(capability: "load_balancer-status-repl") { sync in
            try messages.chunks(LoadBalancerSyncChunk.self, in: sync).map { chunk, packet in
                SwitchedDestination(
                    group: chunk.content.group, address: packet.text(chunk.content.uri),
                    isOff: chunk.content.statusFlags & 4 != 0)
            }
        } packet: { destination, source in
            var message = LoadBalancerStatusUpdate()
            var texts = TextArena()
            message.content.group = destination.group
            message.content.uri = texts.add(destination.address)
            message.content.statusFlags = destination.isOff ? 12 : 0
            return try messages.packet(message, texts, from: source)
        }
    }

    /// - Parameter gateways: true for gateways, false for carriers.
    static func drouting(_ conversation: Conversation, gateways: Bool) throws -> ModuleStatuses {
        let messages = try ModuleMessages<DroutingLayout>(conversation)
        return ModuleStatuses(capability: "drouting-status-repl") { sync in
            try messages.chunks(DroutingSyncChunk.self, in: sync).filter { ($0.chunk.isGateway != 0) == gateways }
                .map { chunk, packet in
                    SwitchedDestination(
                        partition: packet.text(chunk.partition), address: packet.text(chunk.id),
                        isOff: chunk.statusFlags & (gateways ? 4 : messages.layout.carrierOff) != 0)
                }
        } packet: { destination, source in
            var texts = TextArena()
            let (partition, id) = (texts.add(destination.partition), texts.add(destination.address))
            guard gateways else {
                var message = CarrierStatusUpdate()
                (message.partition, message.carrier) = (partition, id)
                message.statusFlags = destination.isOff ? messages.layout.carrierOff : 0
                return try messages.packet(message, texts, from: source)
            }
            var message = GatewayStatusUpdate()
            (message.partition, message.gateway) = (partition, id)
            message.statusFlags = destination.isOff ? 12 : 0
            return try messages.packet(message, texts, from: source)
        }
    }
}
