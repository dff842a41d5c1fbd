import BINFailover
import BINGossip
import BINNode
import BINTransport
import LibC
import Logging
import NIOPosix
import Scheduling

// A drained server of a pair leaves the tags to the other one, which then needs no majority (FO-19).

extension FailoverNode {
    func restoreWaivers() async {
        guard let path = configuration.waiverFile, let partner = await gossip.partner(of: configuration.server) else {
            return
        }
        let bytes = try? await NIOThreadPool.singleton.offload { try WholeFile(path).contents(upTo: 200) }
        waivers = bytes.flatMap { Waivers(file: $0, beside: partner) } ?? Waivers()
        if waivers.given.isOpen { keeper.leaveTags(to: partner, at: clock.now) }
    }

    func keepWaivers() async {
        guard let path = configuration.waiverFile, let partner = await gossip.partner(of: configuration.server) else {
            return
        }
        try? await gossip.set(Waivers.key, to: waivers.value)
        repeat {
            var situation = await gossip.situation(beside: partner)
            situation.isAlone = configuration.isAlone()
            let next = waivers.next(in: situation)
            // A third server with another plan could get a majority.
            let isRelied = waivers.held.isOpen && next.held.isOpen ? await gossip.hasOnePlan(apartFrom: partner) : false
            await setUnrivalled(isRelied)
            let isBound = next.given.isOpen || waivers.given.isOpen && !situation.isAlone
            act { $0.leaveTags(to: isBound ? partner : nil, at: $1) }
            guard next != waivers else { continue }
            await store(next, beside: partner, at: path)
        } while (try? await Task.wait(for: configuration.lease / 8)) != nil
    }

    private func store(_ next: Waivers, beside partner: Int32, at path: String) async {
        do {
            try await NIOThreadPool.singleton.offload {
                try WholeFile(path).replace(with: next.file(beside: partner), mode: 0o600)
            }
        } catch {
            configuration.logger.error("cannot write \(path): \(error)")
            try? await Task.wait(for: .seconds(5))
            return
        }
        if next.held.isOpen != waivers.held.isOpen {
            configuration.logger.notice(
                next.held.isOpen
                    ? "the other server is drained, so this node needs no majority" : "this node needs a majority again"
            )
        }
        waivers = next
        try? await gossip.set(Waivers.key, to: next.value)
    }
}
