import BINFailover
import BINMember
import BINMessages
import BINNode
import BINProvisioning
import LibC
import Scheduling

/// Carries out the steps of the ``AddressKeeper`` of one address, and reports their results.
struct AddressDuty: Sendable {
    private let address: TagAddress
    private let tag: WireName
    private let commands: PlanCommands
    private let clock = NodeClock()
    private var keeper = AddressKeeper()
    private var neighbours: NeighbourDuty
    /// The actions whose latest attempts have failed.
    private var failures: [AddressKeeper.Action: (reason: String, since: TimePoint)] = [:]
    /// Whether the host has the address for its tag.
    private(set) var isHeld = false
    /// When the address last got a limited lifetime; nil if it has none.
    private var limitedAt: TimePoint?

    /// The time for which adding must fail before another server should have the tag.
    private static let patience = Duration.seconds(1)

    init(_ address: TagAddress, of tag: WireName, _ commands: PlanCommands) {
        (self.address, self.tag, self.commands) = (address, tag, commands)
        neighbours = NeighbourDuty(address)
    }

    var isKept: Bool { keeper.isKept }

    var timeToNextReview: Duration {
        let beat = min(commands.plan.lease / 4, AddressKeeper.interval / 2)
        return keeper.nextAnnouncement.map { min(beat, .nanoseconds($0.nanoseconds - clock.now.nanoseconds)) } ?? beat
    }

    mutating func review(for node: FailoverNode) async {
        var link = ServerHealth.Outcome.unknown
        // The second round announces an address that the first one has added.
        for _ in 0..<2 {
            let interface: InterfaceState?
            do {
                interface = try await Current.onInterfaces { [address] host throws(SystemError) in
                    try host.state(of: address)
                }
            } catch {
                link = .failed("the state of the interface \(address.interface) cannot be read: \(error)")
                break
            }
            let (wish, voters) = await node.wish(forAddressOf: tag)
            isHeld = (wish == .present || wish == .silent) && interface?.address == .usable
            let action = keeper.review(wish, interface, voters: voters, at: clock.now)
            if wish != .present || isHeld { failures[.add] = nil }
            if !isHeld || interface?.hasCarrier == false { failures[.announce] = nil }
            if action != .remove { failures[.remove] = nil }
            var hasChanged = false
            if let action { hasChanged = await perform(action) && action != .announce }
            link = await check(interface, isDoubted: await node.isDoubted(tag))
            guard hasChanged else { break }
        }
        if let (reason, since) = failures[.add], .now - since >= Self.patience {
            await node.setWork(.address, of: tag, failure: FailedCommand(reason, isAdopted: false))
        } else if isHeld {
            await node.setWork(.address, of: tag, failure: nil)
        }
        if isHeld { await limitLifetime(isPaused: await node.isPaused) } else { limitedAt = nil }
        await node.noteAddress(of: tag, isHeld: isHeld, link: link, faults)
    }

    /// Lets the kernel remove the address if this process dies, unless systemd sees to that. A pause must outlast the process.
    mutating func limitLifetime(isPaused: Bool) async {
        let longest = max(commands.plan.lease * 5, .seconds(5))
        let lifetime = isPaused || ServiceManager.isPresent ? nil : longest
        let isDue = lifetime == nil ? limitedAt != nil : limitedAt.map { .now - $0 >= longest / 5 } ?? true
        guard isDue else { return }
        do {
            try await Current.onInterfaces { [address] host throws(SystemError) in try host.limit(address, to: lifetime)
            }
            limitedAt = lifetime == nil ? nil : .now
        } catch {
            // The next review tries again, or adds the address anew.
        }
    }

    /// Returns whether the action has succeeded.
    private mutating func perform(_ action: AddressKeeper.Action) async -> Bool {
        if let reason = await commands.perform(action, on: address) {
            if failures[action]?.reason != reason { commands.printer.complain("error: \(tag): \(reason)") }
            failures[action] = (reason, failures[action]?.since ?? .now)
            return false
        }
        failures[action] = nil
        let isKnown = keeper.recentCorrection?.isRepeated == true
        if keeper.performed(action, at: clock.now) != nil, !isKnown, let correction {
            commands.printer.complain("warning: \(tag): \(correction.cause)")
        }
        return true
    }

    private mutating func check(_ interface: InterfaceState?, isDoubted: Bool) async -> ServerHealth.Outcome {
        await neighbours.review(interface, isOwner: isHeld, isDoubted: isDoubted)
        guard let interface else { return .failed(address.missingInterface) }
        let name = "the interface \(address.interface)"
        guard interface.hasCarrier else {
            return .failed(interface.isUp ? "\(name) has no carrier" : "\(name) is down")
        }
        return neighbours.isCutOff ? .failed("the neighbours of \(name) do not answer") : .passed
    }

    private var faults: [TagFault] {
        [AddressKeeper.Action.remove, .announce].compactMap { failures[$0].map { TagFault(.refused, $0.reason) } }
            + [correction].compactMap(\.self)
    }

    private var correction: TagFault? {
        keeper.recentCorrection.map { kind, isRepeated in
            let cause =
                kind == .added
                ? "the address \(address) was missing on \(address.interface), and was added again"
                : "the address \(address) was on \(address.interface) without the lease, and was removed"
            return TagFault(isRepeated ? .contested : .corrected, cause + (isRepeated ? ", several times" : ""))
        }
    }
}
