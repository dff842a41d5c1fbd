import BINSimulation
import BINWire
import Foundation

/// Tests gossip members as processes on this machine, with partitions, lost datagrams, and killed or suspended members.
final class ProcessTrial {
    struct Result {
        var acquisitions = 0
        /// The time from the start of the last process until all members knew each other, in seconds.
        var join = 0.0
        /// For each kill, the time until all other members considered the member down, in seconds.
        var detections: [Double] = []
        /// For each kill of the quorum flag's owner, the time until another member owned the flag, in seconds.
        var takeovers: [Double] = []
        /// For each partition, the time from its end until all members knew each other, in seconds.
        var heals: [Double] = []
        var violations: [String] = []
    }

    private let round: Double
    private let members: [MemberProcess]
    private let proxy: LoopbackProxy
    private let folder: URL
    private var random: SeededRandom
    private var result = Result()
    /// Receives a sentence about each step of the trial.
    var onStep: ((String) -> Void)?

    init(count: Int, round: Double, seed: UInt64) throws {
        self.round = round
        random = SeededRandom(seed: seed)
        folder = FileManager.default.temporaryDirectory.appendingPathComponent("gossip-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        // Addresses and ports are random, so that several trials can run at the same time.
        let base = 2 * Int.random(in: 10..<120)
        let port = Int.random(in: 10_000..<32_000)
        let (real, shown) = ("127.0.\(base)", "127.0.\(base + 1)")
        proxy = LoopbackProxy(count: count, real: real, shown: shown, port: port)
        let folder = folder
        members = (1...count).map { id in
            let arguments = [
                "gossip", "--id", "\(id)", "--listen", "bin:\(shown).\(id):\(port)", "--bind", "\(real).\(id)",
                "--from", "\(id == 1 ? 2 : 1)=bin:\(shown).\(id == 1 ? 2 : 1):\(port)", "--round", "\(round)", "--json",
                "--http", "\(real).\(id):\(port + 1)", "--memory", folder.appendingPathComponent("memory-\(id)").path,
                "--flag", "strict=1,2,3,4,5:quorum", "--flag", "soft=2,1,3",
            ]
            return MemberProcess(id: id, arguments: arguments, host: "\(real).\(id)", port: port + 1, folder: folder)
        }
    }

    deinit { try? FileManager.default.removeItem(at: folder) }

    private static var now: Double { Date().timeIntervalSince1970 }

    /// Kills the owner of a flag, makes a partition, and then causes random faults until `seconds` have passed.
    func run(seconds: Double) async throws -> Result {
        try await proxy.start()
        defer {
            for member in members { member.kill() }
            proxy.close()
        }
        let end = Self.now + seconds
        for member in members { try member.start() }
        result.join = await converge(Set(members.map(\.id)), "after the start")
        await waitForOwners("after the start")
        try await killOwner()
        try await split()
        while Self.now < end, result.violations.isEmpty, !Task.isCancelled {
            switch random.below(4) {
            case 0: try await killOwner()
            case 1: try await split()
            case 2: try await stopOwner()
            default: try await loseDatagrams()
            }
        }
        await converge(Set(members.map(\.id)), "at the end")
        await waitForOwners("at the end")
        try Task.checkCancellation()
        judge()
        return result
    }

    /// How much longer than the simulator a busy machine may need, in seconds.
    private static let delay = 60.0

    private var tenures: [MemberProcess.Tenure] { members.flatMap { $0.tenures() } }

    /// Waits until every running member in `ids` knows exactly the members in `ids`. Returns the time in seconds.
    @discardableResult
    private func converge(_ ids: Set<Int>, _ occasion: String) async -> Double {
        let start = Self.now
        let bound = Double(GossipScenario.convergenceBound) * round + ProcessTrial.delay
        var wrong: [Int] = []
        while Self.now - start < bound, !Task.isCancelled {
            wrong = []
            for member in members where ids.contains(member.id) && member.isRunning {
                if await member.present() != ids { wrong.append(member.id) }
            }
            if wrong.isEmpty { return Self.now - start }
            try? await Task.sleep(for: .seconds(round / 4))
        }
        result.violations.append("nodes \(wrong) still have a wrong view \(Int(bound)) s \(occasion)")
        return Self.now - start
    }

    /// Waits until all members agree on the owner of each flag.
    private func waitForOwners(_ occasion: String) async {
        let start = Self.now
        let bound = Double(GossipScenario.ownershipBound) * round + ProcessTrial.delay
        while Self.now - start < bound, !Task.isCancelled {
            var views: Set<[String: Int]> = []
            for member in members where member.isRunning { views.insert(await member.owners() ?? [:]) }
            if views.count == 1, views.first?.count == 2 { return }
            try? await Task.sleep(for: .seconds(round / 2))
        }
        result.violations.append("members still disagree on the owners of flags \(Int(bound)) s \(occasion)")
    }

    private func owner() async -> MemberProcess? {
        for member in members where member.isRunning {
            if let owner = await member.owners()?["strict"] { return members.first { $0.id == owner } }
        }
        return nil
    }

    private func killOwner() async throws {
        guard let owner = await owner() else { return }
        let killed = Self.now
        onStep?("killing node \(owner.id), the owner of the quorum flag")
        owner.kill()
        let rest = Set(members.map(\.id)).subtracting([owner.id])
        await converge(rest, "after node \(owner.id) was killed")
        result.detections.append(Self.now - killed)
        var taken: Double?
        while taken == nil, Self.now - killed < 60 * round + ProcessTrial.delay, !Task.isCancelled {
            let later = tenures.filter { tenure in tenure.flag == "strict" && tenure.from > killed }
            taken = later.map(\.from).min()
            if taken == nil { try await Task.sleep(for: .seconds(round / 2)) }
        }
        guard let taken else { return result.violations.append("the flag of node \(owner.id) got no new owner") }
        result.takeovers.append(taken - killed)
        onStep?("the flag has a new owner after \(seconds(taken - killed))")
        try owner.start()
        await converge(Set(members.map(\.id)), "after node \(owner.id) came back")
    }

    private func split() async throws {
        var sides = members.map { _ in random.below(2) }
        if Set(sides).count == 1 { sides[0] = 1 - sides[0] }
        let halves = [0, 1].map { side in Set(members.map(\.id).filter { sides[$0 - 1] == side }) }
        onStep?("partition between \(halves[0].sorted()) and \(halves[1].sorted())")
        proxy.setRules(LoopbackProxy.Rules(sides: sides))
        await converge(halves[0], "after a partition")
        await converge(halves[1], "after a partition")
        // This is long enough for the flags to change their owners.
        try await Task.sleep(for: .seconds(15 * round))
        proxy.setRules(LoopbackProxy.Rules())
        let healed = await converge(Set(members.map(\.id)), "after a partition healed")
        result.heals.append(healed)
        onStep?("the partition healed after \(seconds(healed))")
        await waitForOwners("after a partition healed")
    }

    private func stopOwner() async throws {
        guard let owner = await owner() else { return }
        let rounds = 5 + Double(random.below(20))
        onStep?("stopping node \(owner.id), the owner of the quorum flag, for \(seconds(rounds * round))")
        try await owner.pause(seconds: rounds * round)
        await converge(Set(members.map(\.id)), "after node \(owner.id) continued")
    }

    private func loseDatagrams() async throws {
        onStep?("losing a fifth of all datagrams for \(seconds(20 * round))")
        proxy.setRules(LoopbackProxy.Rules(loss: 0.2))
        try await Task.sleep(for: .seconds(20 * round))
        proxy.setRules(LoopbackProxy.Rules())
        await converge(Set(members.map(\.id)), "after datagrams were lost")
    }

    private func seconds(_ value: Double) -> String { String(format: "%.1f s", value) }

    /// Checks that no fencing number occurs twice, and that the quorum flag had one owner at a time and rising numbers.
    private func judge() {
        let all = tenures
        result.acquisitions = all.count
        for (flag, tenures) in Dictionary(grouping: all, by: \.flag)
        where Set(tenures.map(\.fence)).count < tenures.count {
            result.violations.append("a fencing number of \(flag) was used twice")
        }
        let strict = all.filter { $0.flag == "strict" }.sorted { $0.from < $1.from }
        for (earlier, later) in zip(strict, strict.dropFirst()) {
            if later.fence <= earlier.fence {
                result.violations.append(
                    "node \(later.node) got fencing number \(later.fence) after \(earlier.fence) of node \(earlier.node)"
                )
            }
            if earlier.to.map({ $0 > later.from }) ?? true {
                result.violations.append(
                    "nodes \(earlier.node) and \(later.node) owned the quorum flag at the same time, for "
                        + seconds((earlier.to ?? later.from) - later.from))
            }
        }
    }
}
