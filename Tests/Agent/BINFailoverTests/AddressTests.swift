import BINFailover
import BINMessages
import BINWire
import Testing

private func time(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 0) }

private func interface(_ change: (inout InterfaceState) -> Void = { _ in }) -> InterfaceState {
    var state = InterfaceState()
    state.address = .usable
    change(&state)
    return state
}

@Suite struct AddressKeeperTests {
    @Test func `an address is announced on a beat, and whenever a neighbour may have a wrong entry`() {
        var keeper = AddressKeeper()
        func announces(at milliseconds: Int64, voters: Set<Int32> = [1], _ state: InterfaceState = interface()) -> Bool
        {
            keeper.review(.present, state, voters: voters, at: time(milliseconds)) == .announce
        }
        #expect(announces(at: 0, voters: [1, 2]) && !announces(at: 100))
        #expect(announces(at: 200, voters: [1, 2]), "a voter has returned")
        #expect(!announces(at: 300, interface { $0.hasCarrier = false }) && announces(at: 400))
        #expect(!announces(at: 1199) && announces(at: 1200))
        #expect(announces(at: 1500, interface { $0.identity = [2] }), "the hardware address has changed")
    }

    @Test func `an address that the system will never use is replaced`() {
        var keeper = AddressKeeper()
        let steps = [InterfaceState.Presence.tentative, .duplicate, .absent, .usable].map { presence in
            keeper.review(.present, interface { $0.address = presence }, voters: [], at: time(0))
        }
        #expect(steps == [nil, .remove, .add, .announce])
    }

    @Test func `during a pause, only the address of a lost tag is removed`() {
        var keeper = AddressKeeper()
        #expect(keeper.review(.asItIs, interface(), voters: [], at: time(0)) == nil)
        _ = keeper.review(.present, interface(), voters: [], at: time(0))
        #expect(keeper.review(.asItIs, interface(), voters: [], at: time(0)) == .remove)
        #expect(keeper.performed(.remove, at: time(0)) == nil)
        _ = keeper.review(.asItIs, interface { $0.address = .absent }, voters: [], at: time(0))
        #expect(keeper.review(.asItIs, interface(), voters: [], at: time(0)) == nil)
    }
}

@Suite struct NeighbourWatchTests {
    private let router = IPAddress(192, 0, 2, 1)
    private let backup = IPAddress(192, 0, 2, 7)

    /// Returns the watch after some seconds in which the counter of the interface stands still.
    private func watch(isOwner: Bool = true, _ neighbours: [NeighbourWatch.Neighbour]) -> NeighbourWatch {
        var watch = NeighbourWatch()
        for now in (0..<8).map({ time($0 * 500) })
        where watch.needsNeighbours(of: interface(), isOwner: isOwner, at: now) {
            _ = watch.take(neighbours, at: now)
        }
        return watch
    }

    @Test func `silence alone is no fault`() {
        #expect(!watch([]).isCutOff && !watch([.init(backup, isReachable: false)]).isCutOff)
        #expect(!watch(isOwner: false, [router, backup].map { .init($0, isReachable: false) }).isCutOff)
        #expect(
            !watch([.init(backup, isReachable: false), .init(router, isReachable: true)]).isCutOff)
    }

    /// Returns whether a doubted owner counts as cut off after some seconds. Only the router answers ARP.
    private func isCutOff(echoesBefore: Bool, echoesNow: Bool, seconds: Int64 = 3) -> Bool {
        var watch = NeighbourWatch()
        _ = watch.needsNeighbours(of: interface(), isOwner: true, at: time(0))
        #expect(watch.needsSample(at: time(0)))
        #expect(watch.sample([router, backup], at: time(0)) == [router, backup])
        if echoesBefore { watch.noteEcho(from: router, sentAt: time(0)) }
        for now in (1...(seconds * 2)).map({ time($0 * 500) })
        where watch.needsNeighbours(of: interface(), isOwner: true, isDoubted: true, at: now) {
            let asked = watch.take([.init(backup, isReachable: false), .init(router, isReachable: true)], at: now)
            if echoesNow, asked.contains(router) { watch.noteEcho(from: router, sentAt: now) }
        }
        return watch.isCutOff
    }

    @Test func `a neighbour that usually answers pings must answer one when the address is doubted`() {
        #expect(isCutOff(echoesBefore: true, echoesNow: false))
        #expect(!isCutOff(echoesBefore: true, echoesNow: true))
        #expect(!isCutOff(echoesBefore: false, echoesNow: false))
        #expect(!isCutOff(echoesBefore: true, echoesNow: false, seconds: 125))
    }

    @Test func `a late doubt asks the neighbours that the system has forgotten`() {
        var watch = NeighbourWatch()
        _ = watch.sample([router, backup], at: time(0))
        for now in (8..<12).map({ time($0 * 500) })
        where watch.needsNeighbours(of: interface(), isOwner: true, isDoubted: true, at: now) {
            #expect(Set(watch.take([], at: now)) == [router, backup])
        }
        #expect(watch.isCutOff)
    }

    @Test func `a large network gets few pings`() {
        var watch = NeighbourWatch()
        let pinged = (0..<30).flatMap { second in
            watch.sample((0..<100).map { IPAddress(ipv4: UInt32(second * 100 + $0)) }, at: time(Int64(second) * 1000))
        }
        #expect(pinged.count == 16)
    }

    @Test func `an interface is cut off until it receives a packet, also after the tag has left`() {
        var watch = watch([router, backup].map { .init($0, isReachable: false) })
        watch.noteUnasked()
        let asks = watch.needsNeighbours(of: interface(), isOwner: false, at: time(9000))
        let asked = watch.take([], at: time(9000))
        #expect(asks && asked == [router, backup] && watch.isCutOff)
        _ = watch.needsNeighbours(of: interface { $0.received = 1 }, isOwner: false, at: time(9100))
        #expect(!watch.isCutOff)
    }
}

@Suite struct ProbeHistoryTests {
    private let socket = HostAndPort("192.0.2.50", 5060)

    @Test func `a socket that drops all probes does not fail until it answers one, or leaves them unread`() {
        var history = ProbeHistory()
        let early = (0..<5).compactMap { _ in history.take([(socket, .silent)]) }
        #expect(early.isEmpty && history.ignoring == [socket])
        let later = [ProbeHistory.Reply.unread, .answered, .silent].map { history.take([(socket, $0)]) }
        #expect(later == [socket, nil, socket] && history.ignoring.isEmpty)
    }

    @Test func `an answer proves nothing once the host has lost an address`() {
        var history = ProbeHistory()
        func failure(_ reply: ProbeHistory.Reply, holding tags: Set<WireName>) -> HostAndPort? {
            history.noteAddresses(of: tags)
            return history.take([(socket, reply)])
        }
        #expect(failure(.answered, holding: ["second"]) == nil)
        #expect(failure(.silent, holding: ["second", "third"]) == socket)
        #expect(failure(.silent, holding: ["third"]) == nil)
        #expect(failure(.answered, holding: []) == nil)
        #expect(failure(.silent, holding: []) == socket)
    }
}
