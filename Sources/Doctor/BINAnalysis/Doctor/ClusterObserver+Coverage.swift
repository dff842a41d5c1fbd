public import BINCapture
import BINWire

// The conclusions that missing packets allow.

extension ClusterObserver {
    public mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        problems.append(.notice(notice), origin)
        let route = Route(from: origin.source.address, to: origin.destination.address)
        switch notice {
        case .skipped, .incomplete, .resynchronised: return
        case .gap, .cutDatagram, .evicted: holes += 1
        case .unread: break
        }
        // Missing bytes still prove that their sender runs.
        signs[route.from]?.last = origin.time
        noteHole(on: route, at: origin.time)
        if openHoles.count < ClusterObserver.limit { openHoles.insert(route) }
    }

    /// Withdraws all conclusions from the lack of packets, because the recorder has lost frames.
    mutating func noteLoss(at time: CaptureTime) {
        for route in Set(links.keys.map(\.route)) { noteHole(on: route, at: time) }
        for service in connections.keys { connections[service]?.unanswered = nil }
    }

    /// Withdraws all conclusions from the lack of packets on a route.
    mutating func noteHole(on route: Route, at time: CaptureTime) {
        if lastHoles[route.from] != nil || lastHoles.count < ClusterObserver.limit { lastHoles[route.from] = time }
        for cluster in clusterIDs {
            let (own, opposite) = (ClusterRoute(cluster: cluster, route: route), route.reversed)
            links[own]?.idleSincePong = nil
            links[own]?.onlyAnswers = nil
            links[own]?.lastPacket = time
            links[own]?.lastInitiative = time
            links[ClusterRoute(cluster: cluster, route: opposite)]?.unanswered = nil
            links[ClusterRoute(cluster: cluster, route: opposite)]?.asksForList = false
        }
        connections[Service(route: route, port: 0)]?.unacknowledged = nil
        if let from = node(at: route.from), let to = node(at: route.to) {
            broadcasts.noteHole(NodePair(from, to), at: time)
        }
    }

    func coverage(_ directory: NodeDirectory) -> Coverage {
        guard !links.isEmpty else {
            // If the capture has an answer to a host, but no frame from that host, it lacks a direction.
            return Coverage(
                isOneSided: connections.contains { $0.value.lastAccepted != nil && signs[$0.key.route.from] == nil })
        }
        var coverage = Coverage(holes: holes)
        coverage.isRagged = holes * 10 > links.values.reduce(0) { $0 + $1.packets }
        for (address, time) in lastHoles {
            guard let node = directory.node(at: address) else { continue }
            coverage.lastHoles[node] = max(time, coverage.lastHoles[node] ?? time)
        }
        // TCP would repeat packets that are not acknowledged. If it goes on instead, the capture lacks the answers.
        let used = links.filter { key, link in
            link.hasReturnFrames
                || link.lastPacket.seconds(since: link.firstPacket) > 1
                    && connections[Service(route: key.route, port: 0)]?.unacknowledged == nil
        }
        let halfSeen = used.filter { !$0.value.hasReturnFrames }.map(\.key)
        coverage.halfSeen = Set(halfSeen.flatMap { [$0.route.from, $0.route.to] }.compactMap(directory.node))
        coverage.isOneSided = halfSeen.count * 2 > used.count || !links.values.contains(where: \.hasReturnFrames)
        return coverage
    }

    /// Returns the node at an address, as far as packets have shown it yet.
    func node(at address: IPAddress) -> Int32? {
        located[address] ?? capture.node(at: address).flatMap { $0.isNumbered ? $0.id : nil }
    }

    // MARK: Announcements of tags

    mutating func noteRepetition(on route: Route, port: UInt16) {
        guard let tags = unconfirmedTags[route] else { return }
        for index in tags.indices where tags[index].port == port { unconfirmedTags[route]?[index].repetitions += 1 }
    }

    /// Marks repeated announcements as lost if their sender continues on another connection.
    mutating func settleTags(on route: Route, port: UInt16) {
        guard let pending = unconfirmedTags[route] else { return }
        // Packets that follow at once prove nothing.
        let open = pending.filter { $0.repetitions == 0 && $0.port == port && isRecent($0.announcement.time) }
        unconfirmedTags[route] = open.isEmpty ? nil : open
        for tag in pending where tag.port != port && tag.repetitions > 1 {
            guard let index = tags[tag.name]?.lastIndex(of: tag.announcement) else { continue }
            tags[tag.name]?[index].isLost = true
        }
    }

    private func isRecent(_ time: CaptureTime) -> Bool {
        capture.lastTime.map { $0.seconds(since: time) < 0.2 } ?? false
    }
}
