import BINMessages
package import BINWire
import Foundation
import Scheduling

/// Hosts on one network, whose programs run in virtual time.
package final class SimulatedSite: @unchecked Sendable {
    let time = VirtualTime()
    package let router = PhoneRouter()
    private let start: TimePoint
    /// The wall clock at the start, in seconds.
    private let firstUnixTime: Int64
    private var hosts: [IPAddress: SimulatedHost] = [:]
    /// The pairs of hosts between which all packets vanish.
    private var cuts: Set<Set<IPAddress>> = []

    /// The time that a packet takes.
    static let latency = Duration.milliseconds(1)
    package static let usualStart: Int64 = 1_800_000_000

    private init(from unixSeconds: Int64) {
        start = time.now
        firstUnixTime = unixSeconds
    }

    /// Runs `body` in virtual time. It must stop each process that it starts.
    package static func run<Value: Sendable>(
        from unixSeconds: Int64 = usualStart, _ body: @Sendable (SimulatedSite) async throws -> Value
    ) async throws
        -> Value
    {
        let site = SimulatedSite(from: unixSeconds)
        site.time.start()
        defer { site.time.stop() }
        return try await site.host(254).run { try await body(site) }
    }

    /// Waits until the simulated wall clock has caught up with the real one, and keeps the two in step from then on.
    package func followWallClock() async throws {
        let date = Date(timeIntervalSince1970: Double(unixNanoseconds) / 1e9)
        time.followWallClock(from: date)
        try await Task.wait(for: .seconds(max(-date.timeIntervalSinceNow, 0)))
    }

    package var elapsed: Duration { time.now - start }

    /// How often tasks that have left their program's executor have read the clock.
    package var strayReads: Int { time.strayReads }

    var unixNanoseconds: Int64 { firstUnixTime * 1_000_000_000 + elapsed.wholeNanoseconds }

    package static func address(of number: Int32) -> IPAddress { IPAddress(192, 0, 2, UInt8(number)) }

    /// Returns the host with a number from 1 to 254. Its first use creates it.
    package func host(_ number: Int32) -> SimulatedHost {
        let address = Self.address(of: number)
        let host = hosts[address] ?? SimulatedHost(address, in: self)
        hosts[address] = host
        return host
    }

    /// Lets the packets between a host and some others vanish.
    package func cut(_ number: Int32, from others: some Sequence<Int32>) {
        for other in others where other != number { cuts.insert([Self.address(of: number), Self.address(of: other)]) }
    }

    package func mend() { cuts = [] }

    /// Returns the host that gets a packet; nil if the packet vanishes.
    func route(from host: SimulatedHost, to address: IPAddress) -> SimulatedHost? {
        address.isLoopback ? host : cuts.contains([host.address, address]) ? nil : hosts[address]
    }
}
