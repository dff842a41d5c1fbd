import BINCapture
import BINFailover
import BINManagement
import BINMessages
import BINWire
import Scheduling

/// Sends the SIP probes of a ``FailoverNode`` (FO-10). Each UDP socket of a server has workers of its own, so the owner of a tag
/// also asks the sockets at its address. The other servers ask them over the network, as phones do.
struct ServerProber: Sendable {
    private struct Sockets: Equatable {
        /// The UDP sockets of the server; nil if it does not list them.
        var listed: [IPEndpoint]?
        var hostAddresses: Set<IPAddress> = []
    }

    private typealias Replies = [(socket: HostAndPort, reply: ProbeHistory.Reply)]

    private let node: FailoverNode
    private let own: (address: HostAndPort, isCertain: Bool)
    private let sockets = Published(Sockets())

    /// The largest number of sockets that are probed at one address.
    private static let limit = 4
    /// The time between two probes of a socket that has never answered.
    private static let longPause = Duration.seconds(10)

    init(_ node: FailoverNode, own: (address: HostAndPort, isCertain: Bool)) { (self.node, self.own) = (node, own) }

    private var lease: Duration { node.configuration.lease }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { try? await listSockets() }
            group.addTask { try? await probeServer() }
            for (tag, address) in node.configuration.addresses {
                group.addTask { try? await probe(address, of: tag) }
                group.addTask { try? await probeOwner(of: tag, at: address) }
            }
        }
    }

    /// A server starts its workers one after the other, so the list is read often at first.
    private func listSockets() async throws {
        guard let client = node.server as? ManagementClient else { return }
        var (pause, next, start) = (lease / 4, TimePoint.now, TimePoint.now)
        while true {
            if await !node.serverAnswers {
                (pause, next, start) = (lease / 4, .now, .now)
            } else if next <= .now {
                var isComplete = true
                if let listed = try? await client.udpSockets(within: lease / 2) { isComplete = await take(listed) }
                let isStarting = !isComplete && .now - start < lease * 2
                (pause, next) = isStarting ? (pause, .now) : (min(pause * 2, .seconds(30)), .now + pause)
            }
            try await Task.wait(for: lease / 4)
        }
    }

    /// Returns whether the server has a socket at each floating address.
    private func take(_ listed: [IPEndpoint]) async -> Bool {
        let floating = node.configuration.addresses
        let (addresses, unserved) = await BlockingWork.run { [machine = Current.machine] _ in
            let withoutUDP = floating.values.filter { address in !listed.contains { $0.serves(address) } }
            return (Set(machine.addresses.keys), withoutUDP.filter { !machine.takesSIPOverTCP(at: $0) })
        }
        sockets.update { $0 = Sockets(listed: listed, hostAddresses: addresses) }
        for (tag, address) in floating { await node.set(.socketless, of: tag, to: unserved.contains(address)) }
        return unserved.isEmpty
    }

    /// The socket that shows whether the server works, also while it is a backup; nil if it has none.
    private var ownSocket: HostAndPort? {
        let known = sockets.value
        guard !own.isCertain, let listed = known.listed, let guess = IPAddress(own.address.host) else {
            return own.address
        }
        let floating = Set(node.configuration.addresses.values)
        let usable = listed.compactMap { socket -> IPEndpoint? in
            if socket.serves(guess) { return IPEndpoint(guess, port: socket.port) }
            return known.hostAddresses.contains(socket.address) && !floating.contains(socket.address) ? socket : nil
        }
        let best = usable.first { $0.address == guess } ?? usable.first { $0.address.isLoopback } ?? usable.first
        return best.map(HostAndPort.init(probing:))
    }

    private func probeServer() async throws {
        var history = ProbeHistory(proven: own.isCertain ? [own.address] : [])
        while true {
            let (start, socket) = (TimePoint.now, ownSocket)
            let outcome = try await probe([socket].compactMap(\.self), &history) { _ in
                "the server does not answer SIP requests"
            }
            // A server that does not run ignores nothing.
            if await !node.serverAnswers { _ = history.take([]) }
            var fault = history.ignoring.first.map(Self.ignoredProbes)
            if socket == nil, await node.heldAddresses.isEmpty {
                fault = TagFault(.noSocket, "the server has no UDP socket at an address that its host has")
            }
            await node.noteProbe(of: nil, outcome, fault)
            try await Task.wait(until: start + (history.ignoring.isEmpty ? lease / 4 : Self.longPause))
        }
    }

    private func targets(at address: IPAddress) -> [HostAndPort]? {
        sockets.value.listed?.filter { $0.serves(address) }.prefix(Self.limit)
            .map { HostAndPort(probing: IPEndpoint(address, port: $0.port)) }
    }

    /// Probes the sockets at an address while this host has it. Otherwise only their queues can show that they are stuck.
    private func probe(_ address: IPAddress, of tag: WireName) async throws {
        var history = ProbeHistory()
        func cause(_ socket: HostAndPort) -> String { "the server does not answer SIP requests at \(socket)" }
        while true {
            let (start, sockets) = (TimePoint.now, targets(at: address))
            var (outcome, fault) = (ServerHealth.Outcome.unknown, TagFault?.none)
            let isHeld = await node.heldAddresses.contains(tag)
            if isHeld {
                outcome = try await probe(sockets ?? [], &history, cause: cause)
                fault = history.ignoring.first.map(Self.ignoredProbes)
                if sockets == [] { fault = TagFault(.noSocket, "the server has no UDP socket at \(address)") }
            } else {
                for socket in sockets ?? [] where try await staysUnread(socket) { outcome = .failed(cause(socket)) }
            }
            if await node.heldAddresses.contains(tag) == isHeld { await node.noteProbe(of: tag, outcome, fault) }
            try await Task.wait(until: start + lease / 4)
        }
    }

    /// Asks the address of a tag while another node has it. If that node seems sound, silence makes it test its network.
    private func probeOwner(of tag: WireName, at address: IPAddress) async throws {
        var history = ProbeHistory()
        while true {
            let (start, owner, isAwaited) = await (TimePoint.now, node.soundOwner(of: tag), node.awaitsOwner(of: tag))
            let sockets = owner != nil || isAwaited ? targets(at: address) ?? [] : []
            var replies = try await ask(sockets, within: lease / 8)
            if replies.contains(where: { $0.reply == .silent }) {
                await node.set(.unreached, of: tag, to: owner != nil && replies.allSatisfy { $0.reply == .silent })
                replies = try await ask(sockets, within: lease * 3 / 8)
            }
            // If this process has stood still, the answers may be waiting for it.
            guard .now - start < lease else { continue }
            let isServed = replies.contains { $0.reply == .answered }
            if isServed || owner == nil { await node.set(.unreached, of: tag, to: false) }
            var fault: TagFault?
            if let owner, await node.soundOwner(of: tag) == owner {
                history.noteAddresses(of: await node.heldAddresses.subtracting([tag]))
                fault = history.take(replies).map {
                    TagFault(
                        .unreachable, "\($0) does not answer over the network, although node \(owner) has that address")
                }
            }
            await node.noteReach(of: tag, isServed: isServed, fault)
            let pause = !history.ignoring.isEmpty ? Self.longPause : isAwaited ? lease / 4 : lease / 2
            try await Task.wait(until: start + pause)
        }
    }

    private func ask(_ sockets: [HostAndPort], within timeout: Duration) async throws -> Replies {
        let answers = try await sockets.concurrentMap { await SIPProbe(server: $0).isAnswered(within: timeout) }
        try Task.checkCancellation()
        return zip(sockets, answers).map { ($0, $1 ? .answered : .silent) }
    }

    private func probe(_ sockets: [HostAndPort], _ history: inout ProbeHistory, cause: (HostAndPort) -> String)
        async throws -> ServerHealth.Outcome
    {
        var replies = try await ask(sockets, within: lease / 2)
        for (index, (socket, reply)) in replies.enumerated() where reply == .silent && !history.isProven(socket) {
            if try await staysUnread(socket) { replies[index].reply = .unread }
        }
        if let socket = history.take(replies) { return .failed(cause(socket)) }
        return replies.contains { $0.reply == .answered } ? .passed : .unknown
    }

    /// Returns whether messages wait in a socket, and no worker reads any. The queue of a busy server keeps shrinking and growing.
    private func staysUnread(_ socket: HostAndPort) async throws -> Bool {
        guard let address = IPAddress(socket.host),
            let listed = sockets.value.listed?.first(where: { $0.serves(address) && $0.port == socket.port })
        else { return false }
        var former: Int64 = 1
        for _ in 0..<20 {
            let bytes = await BlockingWork.run { [machine = Current.machine] _ in machine.waitingBytes(at: listed) }
            guard let bytes, bytes >= exchange(&former, with: bytes) else { return false }
            try await Task.wait(for: lease / 80)
        }
        return true
    }

    private static func ignoredProbes(at socket: HostAndPort) -> TagFault {
        TagFault(.ignoredProbes, "the server has never answered an OPTIONS request at \(socket)")
    }
}

extension IPEndpoint {
    /// Returns whether a socket at this endpoint receives the packets for an address.
    fileprivate func serves(_ other: IPAddress) -> Bool {
        address == other || address.high == 0 && address.low == 0 && address.isIPv6 == other.isIPv6
    }
}

extension LocalMachine {
    /// Servers do not list their TCP sockets. One for all addresses counts only at a port of SIP, because it may be another program's.
    fileprivate func takesSIPOverTCP(at address: IPAddress) -> Bool {
        sockets(withIPv6: address.isIPv6)?.sockets.contains { socket in
            let isForSIP = socket.local.address == address || [5060, 5061].contains(socket.local.port)
            return socket.isListening && socket.local.serves(address) && isForSIP
        } ?? true
    }
}

extension HostAndPort {
    fileprivate init(probing endpoint: IPEndpoint) { self.init("\(endpoint.address)", Int(endpoint.port)) }
}
