public import BINCluster
public import BINMessages
import BINTransport
import Scheduling

extension ClusterNode {
    /// Calls `body` with the member, and converts its error to a ``NodeError``.
    func attempt<Result>(
        _ body: (inout ClusterMember, Instant) throws(SendFailure) -> Result
    ) throws(NodeError) -> Result {
        do throws(SendFailure) { return try act(body) } catch { throw .notSent(error) }
    }

    // MARK: Sending

    /// Queues a packet for a node. Without a direct link, other nodes forward the packet.
    /// - Parameter packet: a packet in the layout of the receiver's release. It may have the routing trailer of a
    ///   `ReplicationProducer` for this cluster and node.
    public func send(_ packet: [UInt8], to node: Int32) throws(NodeError) {
        try attempt { member, now throws(SendFailure) in try member.send(packet.span.bytes, to: node, at: now) }
    }

    /// Queues a packet for every reachable node in `scope`, and returns the IDs of these nodes.
    @discardableResult
    public func broadcast(_ packet: [UInt8], to scope: BroadcastScope = .all) throws(NodeError) -> [Int32] {
        return try attempt { member, now throws(SendFailure) in
            try member.broadcast(packet.span.bytes, to: scope, at: now)
        }
    }

    /// Queues a message of your own capability for a node.
    public func send(_ message: some CustomMessage, to node: Int32) throws {
        try send(message.packet(trailer: nil), to: node)
    }

    /// Queues a message of your own capability for every reachable node in `scope`, and returns the IDs of these nodes.
    @discardableResult
    public func broadcast(_ message: some CustomMessage, to scope: BroadcastScope = .all) throws -> [Int32] {
        try broadcast(message.packet(trailer: nil), to: scope)
    }

    /// Sends a packet of a bulk transfer. Waits while too many packets are unconfirmed, because nodes of release 4.0
    /// lose packets that arrive too fast (TR-9, TR-10 in Spec/framing.md).
    ///
    /// If the connection breaks, unconfirmed packets are sent again on the next one, in their order.
    public func sendPaced(_ packet: [UInt8], to node: Int32) async throws(NodeError) {
        var packets = [packet][...]
        try await sendPaced(&packets, to: node)
    }

    /// Sends several packets, and removes those that were sent. This is faster than one by one, because callers switch to this
    /// actor only once.
    package func sendPaced(_ packets: inout ArraySlice<[UInt8]>, to node: Int32) async throws(NodeError) {
        while !packets.isEmpty {
            let room = try await makeRoom(for: node)
            var sent = 0
            defer {
                for packet in packets.prefix(sent) { noteSent(packet, to: node) }
                packets.removeFirst(sent)
            }
            try attempt { member, now throws(SendFailure) in
                for packet in packets.prefix(room) {
                    try member.send(packet.span.bytes, to: node, at: now)
                    sent += 1
                }
            }
        }
    }

    /// Waits until a node has confirmed all packets that ``sendPaced(_:to:)`` sent.
    /// - Throws: ``NodeError/notConfirmed(_:)`` after ``Configuration/confirmationTimeout`` without a confirmation.
    package func confirmAll(of node: Int32) async throws(NodeError) {
        while pacing[node]?.isConfirmed == false {
            sendAgain(to: node)
            askForConfirmation(of: node)
            _ = try await wait(
                for: .confirmation(node), within: configuration.confirmationTimeout, else: .notConfirmed(node))
        }
    }

    /// Drops the unconfirmed packets of a node. They could undo later changes if they were sent when it returns.
    package func abandonTransfer(to node: Int32) { pacing[node] = nil }

    /// Waits until the node is reachable and has fewer than ``Configuration/window`` unconfirmed packets.
    /// - Returns: the number of packets that may be sent now.
    @discardableResult
    package func makeRoom(for node: Int32) async throws(NodeError) -> Int {
        while true {
            if route(to: node) == nil {
                try await connect(to: node, configuration.sendsDirectly, configuration.confirmationTimeout)
            }
            sendAgain(to: node)
            let room = pacing[node]?.room ?? configuration.window
            if room > 0 { return room }
            _ = try await wait(
                for: .confirmation(node), within: configuration.confirmationTimeout, else: .notConfirmed(node))
        }
    }

    /// Records that a packet of a bulk transfer or a sync was sent to a node.
    /// - Parameter packet: the packet to send again if the connection breaks; nil for packets of syncs.
    package func noteSent(_ packet: [UInt8]?, to node: Int32) {
        if pacing[node]?.noteSent(packet) == true { askForConfirmation(of: node) }
    }

    /// Returns the current route for bulk transfers to a node; nil if the node is unreachable.
    private func route(to node: Int32) -> PacedPeer.Route? {
        guard let hop = member.nextHop(to: node), hop == node || !configuration.sendsDirectly,
            let url = member.url(of: hop)
        else { return nil }
        return PacedPeer.Route(hop: hop, failures: connections.failures(of: url))
    }

    /// If the route to a node has changed, sends all unconfirmed packets again and returns true.
    @discardableResult
    private func sendAgain(to node: Int32) -> Bool {
        guard let route = route(to: node), pacing[node]?.route != route else { return false }
        pacing[node, default: PacedPeer(limit: configuration.window)].begin(on: route)
        while let packet = pacing[node]?.next {
            guard (try? send(packet, to: node)) != nil else {
                pacing[node]?.route = nil
                return false
            }
            pacing[node]?.noteSentAgain()
        }
        if pacing[node]?.isConfirmed == false { askForConfirmation(of: node) }
        return true
    }

    /// Sends a PING to the next hop towards `node`. Its PONG confirms the packets sent before.
    private func askForConfirmation(of node: Int32) {
        guard let hop = pacing[node]?.route?.hop else { return }
        if configuration.gathersPackets { inbox.allowGathering(after: .milliseconds(200)) }
        let number = act { member, now in member.ping(hop, at: now) }
        if let number { pacing[node]?.notePing(number, at: clock.now.nanoseconds) }
    }

    /// Asks each node with unconfirmed packets for a confirmation, unless it was asked less than `pause` ago. After a
    /// connection broke, this may be needed several times, because some PONGs confirm nothing.
    func repeatQuestions(after pause: Duration) {
        let time = clock.now.advanced(by: .zero - pause).nanoseconds
        for node in pacing.keys where pacing[node]?.isWaiting(since: time) == true { askForConfirmation(of: node) }
    }

    func confirmed(_ peer: Int32, _ ping: UInt64) {
        let nodes = pacing.filter { $0.value.route?.hop == peer }.keys
        let confirmedPing = member.confirmedPing(of: peer) ?? 0
        for node in nodes {
            guard let route = route(to: node) else { continue }
            // A PONG on a new connection confirms nothing that was sent on an earlier one.
            if pacing[node]?.route == route, pacing[node]?.confirm(confirmedPing) == false { continue }
            if !sendAgain(to: node) { askForConfirmation(of: node) }
        }
        waits.resume {
            switch $0 {
            case .confirmation(let node): nodes.contains(node)
            case .pong(peer, let number): number <= ping
            default: false
            }
        }
    }

    /// Call this when links, routes or connections change. Sends unconfirmed packets again and resumes waiting callers.
    func routesChanged() {
        for node in pacing.keys { sendAgain(to: node) }
        // An earlier PING may have been lost, so another one is sent.
        repeatQuestions(after: .milliseconds(20))
        waits.resume {
            switch $0 {
            case .nodeUp(let node): member.nextHop(to: node) != nil
            case .linkUp(let node): member.nextHop(to: node) == node
            case .linkedBack(let node): member.isLinkedBack(node)
            default: false
            }
        }
    }

    // MARK: Waiting

    /// Waits until a node is reachable.
    /// - Throws: ``NodeError/notReached(_:)`` after `timeout`.
    public func waitUntilUp(_ node: Int32, _ timeout: Duration) async throws(NodeError) {
        guard member.nextHop(to: node) == nil else { return }
        _ = try await wait(for: .nodeUp(node), within: timeout, else: .notReached(node))
    }

    /// Waits until the direct link to a node is up. ``ping(_:within:)`` needs that link.
    /// - Throws: ``NodeError/notLinked(_:)`` after `timeout`.
    package func waitUntilLinked(_ node: Int32, _ timeout: Duration) async throws(NodeError) {
        guard member.nextHop(to: node) != node else { return }
        _ = try await wait(for: .linkUp(node), within: timeout, else: .notLinked(node))
    }

    /// Waits until the link from another node to this one is up. Only then can that node send data, such as contacts.
    /// - Throws: ``NodeError/notLinkedBack(_:)`` after `timeout`.
    package func waitUntilLinkedBack(_ node: Int32, _ timeout: Duration) async throws(NodeError) {
        guard !member.isLinkedBack(node) else { return }
        _ = try await wait(for: .linkedBack(node), within: timeout, else: .notLinkedBack(node))
    }

    /// Waits until the next hop towards a node has read all packets sent to that node.
    /// - Returns: the next hop, which is the node itself if the direct link is up.
    /// - Throws: ``NodeError`` if the node is not reachable or does not answer within `timeout`.
    @discardableResult
    package func settle(_ node: Int32, within timeout: Duration = .seconds(2)) async throws(NodeError) -> Int32 {
        guard let hop = member.nextHop(to: node) else { throw .notSent(.unreachable) }
        _ = try await ping(hop, within: timeout)
        return hop
    }

    /// Sends a PING to a node and returns the round-trip time.
    /// - Throws: ``NodeError`` if there is no direct link or no answer arrives within `timeout`.
    public func ping(_ node: Int32, within timeout: Duration = .seconds(2)) async throws(NodeError) -> Duration {
        let began = TimePoint.now
        let number = act { member, now in member.ping(node, at: now) }
        guard let number else { throw .notSent(.unreachable) }
        _ = try await wait(for: .pong(node, number), within: timeout, else: .noReply(node))
        return TimePoint.now - began
    }

    func wait(
        for awaited: Awaited, within timeout: Duration, else error: NodeError
    ) async throws(NodeError) -> [UInt8] {
        let id = waits.nextID()
        let executor = Current.executor
        let deadline = clock.now.advanced(by: timeout).nanoseconds
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                if Task.isCancelled || isStopped {
                    continuation.resume(
                        returning: Result<[UInt8], NodeError>.failure(isStopped ? .stopped : .cancelled))
                } else {
                    waits.add(id, awaited, deadline: deadline, timeout: error, continuation)
                    reviewTimer(at: clock.now)
                }
            }
        } onCancel: {
            // Cancellation may be reported on any thread, so a new task enters the actor.
            Task(executorPreference: executor) { await self.cancelWait(id) }
        }
        return try result.get()
    }

    private func cancelWait(_ id: UInt64) { waits.cancel(id) }
}
