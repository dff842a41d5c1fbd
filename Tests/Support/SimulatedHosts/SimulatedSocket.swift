import BINCapture
import BINWire
import Foundation
import NIOCore
import Scheduling

/// One end of a TCP connection. During a cut it keeps its bytes and tries again at growing intervals, also after it was closed.
final class SimulatedSocket: @unchecked Sendable {
    private enum Flag {
        static let fin: UInt8 = 0x11
        static let syn: UInt8 = 0x02
        static let synAck: UInt8 = 0x12
        static let reset: UInt8 = 0x14
        static let data: UInt8 = 0x18
    }

    private struct Segment {
        let payload: [UInt8]
        let sequence: UInt32
        let flags: UInt8
    }

    let host: SimulatedHost
    let local: IPEndpoint
    let remote: IPEndpoint
    /// Gets the bytes of each write of the other end.
    var onData: ([UInt8]) -> Void = { _ in }
    var onEnd: () -> Void = {}
    private(set) var isOpen = false
    /// The number of times that the oldest waiting segment was repeated.
    private(set) var timeouts = 0
    /// The latest time at which the other host has acknowledged bytes.
    private(set) var acknowledgedAt: TimePoint
    /// The latest time at which bytes were sent or received.
    private var usedAt: TimePoint
    private weak var peer: SimulatedSocket?
    private var waiting: [Segment] = []
    private var retryAt: TimePoint?
    private var nextSequence: UInt32 = 1000

    private var time: VirtualTime { host.site.time }
    var isWaiting: Bool { !waiting.isEmpty }

    private init(on host: SimulatedHost, _ local: IPEndpoint, _ remote: IPEndpoint) {
        self.host = host
        self.local = local
        self.remote = remote
        acknowledgedAt = host.site.time.now
        usedAt = acknowledgedAt
    }

    /// The socket as the system lists it.
    var listing: SocketTable.Socket {
        SocketTable.Socket(
            local: local, remote: remote, isListening: false, isEstablished: isOpen,
            blockedBytes: timeouts < 3 ? 0 : waiting.reduce(0) { $0 + $1.payload.count },
            isDue: retryAt.map { $0 - time.now < .seconds(1) } ?? true)
    }

    var idleTime: Duration? { isOpen && timeouts == 0 ? time.now - usedAt : nil }

    // MARK: Opening

    static func connect(
        from host: SimulatedHost, at address: IPAddress, to remote: IPEndpoint, within timeout: Duration
    )
        async throws -> SimulatedSocket
    {
        let socket = SimulatedSocket(on: host, IPEndpoint(address, port: host.freePort()), remote)
        let end = TimePoint.now + timeout
        var pause = Duration.seconds(1)
        while true {
            socket.show(Segment(payload: [], sequence: 999, flags: Flag.syn), on: [host])
            try await Task.wait(for: SimulatedSite.latency)
            if let other = host.site.route(from: host, to: remote.address) { return try socket.meet(other) }
            try await Task.wait(until: min(.now + pause, end))
            guard .now < end else { throw ChannelError.connectTimeout(TimeAmount(timeout)) }
            pause *= 2
        }
    }

    private func meet(_ other: SimulatedHost) throws -> SimulatedSocket {
        let accepted = SimulatedSocket(on: other, remote, local)
        if other !== host { show(Segment(payload: [], sequence: 999, flags: Flag.syn), on: [other]) }
        guard let accept = other.listeners[remote], other === host || !other.closedPorts.contains(remote.port) else {
            accepted.show(Segment(payload: [], sequence: 0, flags: Flag.reset), on: [other, host])
            throw IOError(errnoCode: ECONNREFUSED, reason: "connect")
        }
        accepted.show(Segment(payload: [], sequence: 999, flags: Flag.synAck), on: [other, host])
        for (socket, peer) in [(self, accepted), (accepted, self)] {
            socket.peer = peer
            socket.isOpen = true
            socket.host.sockets.append(socket)
        }
        accept(accepted)
        return self
    }

    // MARK: Sending

    func send(_ bytes: [UInt8]) {
        guard isOpen else { return }
        usedAt = time.now
        queue(bytes, Flag.data)
    }

    /// Closes the connection after the waiting bytes.
    func close() {
        guard isOpen else { return }
        isOpen = false
        queue([], Flag.fin)
        onEnd()
    }

    /// Resets the connection. The waiting bytes are lost.
    func abort() {
        waiting = [Segment(payload: [], sequence: nextSequence, flags: Flag.reset)]
        show(waiting[0], on: [host])
        if let other = host.site.route(from: host, to: remote.address) { deliverWaiting(to: other) }
        drop()
    }

    private func queue(_ payload: [UInt8], _ flags: UInt8) {
        let segment = Segment(payload: payload, sequence: nextSequence, flags: flags)
        nextSequence &+= UInt32(payload.count)
        waiting.append(segment)
        show(segment, on: [host])
        if retryAt == nil { transmit() }
    }

    private func transmit() {
        guard let other = host.site.route(from: host, to: remote.address) else {
            let deadline = time.now + min(.milliseconds(200) * (1 << min(timeouts, 10)), .seconds(120))
            retryAt = deadline
            time.schedule(at: deadline) { self.retry() }
            return
        }
        retryAt = nil
        timeouts = 0
        acknowledgedAt = time.now
        deliverWaiting(to: other)
        if !isOpen { drop() }
    }

    private func retry() {
        guard let oldest = waiting.first else { return }
        timeouts += 1
        show(oldest, on: [host])
        transmit()
    }

    private func deliverWaiting(to other: SimulatedHost) {
        let segments = exchange(&waiting, with: [])
        time.after(SimulatedSite.latency) { [self] in
            for segment in segments {
                if other !== host { show(segment, on: [other]) }
                if let peer, peer.isOpen {
                    peer.receive(segment)
                } else if segment.flags == Flag.data, isOpen {
                    let reset = Segment(payload: [], sequence: peer?.nextSequence ?? 1000, flags: Flag.reset)
                    SimulatedSocket(on: other, remote, local).show(reset, on: [other, host])
                    drop()
                }
            }
        }
    }

    private func receive(_ segment: Segment) {
        switch segment.flags {
        case Flag.fin: close()
        case Flag.reset: drop()
        default:
            usedAt = time.now
            onData(segment.payload)
        }
    }

    private func drop() {
        waiting = []
        host.sockets.removeAll { $0 === self }
        if exchange(&isOpen, with: false) { onEnd() }
    }

    private func show(_ segment: Segment, on hosts: [SimulatedHost]) {
        let fields = IPFrame.TCPFields(sequence: segment.sequence, acknowledgement: 1000, flags: segment.flags)
        for host in hosts.first === hosts.last ? [hosts[0]] : hosts {
            host.tap.record(segment.payload, fields, of: self)
        }
    }
}
