import BINHealing
import BINWire

extension FuzzProperty {
    /// Whatever readers request: a sync is wanted, follows a rest, and begins at the latest when the scheduler said so.
    static let syncScheduler = FuzzProperty(
        "sync-scheduler", largestInput: 400,
        inputs: PlainInputs(examples: [Array(0...255), [0, 2, 6, 3, 2, 66, 2, 7]])
    ) { input throws(Violation) in
        var scheduler = SyncScheduler()
        var requests: [SyncScheduler.Request] = []
        var now: Int64 = 0
        var restsUntil: Int64 = 0
        for byte in input.array {
            let amount = Int64(byte >> 2)
            switch byte & 3 {
            case 0:
                let reason = SyncReason.allCases[Int(amount) % SyncReason.allCases.count]
                requests.append(.init(.contact, reason, settlesIn: 100 * amount - 2000, isReady: amount % 5 != 4))
            case 1: now += 10 * amount * amount
            case 2:
                var plan = scheduler.plan(requests, at: now)
                let isWanted = requests.contains(where: \.isReady)
                try require((plan.next != nil || !plan.due.isEmpty) == isWanted, "a sync is unwanted or forgotten")
                let limit = now + 260_000
                while let next = plan.next {
                    try require(next > now && next <= limit, "a request starves")
                    now = next
                    plan = scheduler.plan(requests, at: now)
                }
                guard isWanted else { continue }
                try require(plan.due.keys.elementsEqual([.contact]) && now >= restsUntil, "a server gets no rest")
                let outcome = [SyncScheduler.Outcome.synced, .listed, .failedSync, .failedList][Int(amount & 3)]
                scheduler.noteEnd(of: .contact, outcome, cost: 100 * amount, at: now)
                restsUntil = now + 200 * amount
                requests = []
            default: requests = requests.dropLast()
            }
        }
    }
}
