import AgentProtocol
import BINAnalysis
import BINCapture
import BINProvisioning
import BINWire

extension FuzzProperty {
    /// The files and orders of an agent are refused, or keep their content and their limits when they are written again.
    static let operations = FuzzProperty(
        "operations", largestInput: 1000,
        inputs: JSONInputs(
            examples: [
                #"{"format":"opensips-bin planned work","version":1,"orders":[{"kind":"drain","node":2,"until":9,"given":1}]}"#,
                #"{"kind":"finding","subject":"a","from":1,"to":2,"open":true,"severity":"warning","counts":{"a":1}}"#,
                #"{"kind":"repairs","subject":"1 written","from":1,"to":2,"counts":{"a":1}}"#,
                #"{"format":"opensips-bin presence","version":1,"seen":9,"node":2,"serverStart":1,"serverSeen":8,"owners":{"a":1}}"#,
                #"{"version":1,"arguments":["a"],"files":{"b":{"hex":"ff"}}}"#, "agent:\n  http: 1\n# a\nheal: on\n",
            ].map { Array($0.utf8) })
    ) { input throws(Violation) in
        let bytes = input.array
        if let orders = try? PlannedWork.parse(bytes).orders {
            var work = PlannedWork()
            work.merge(orders, at: 5000)
            try require(
                (try? PlannedWork.parse(work.bytes(of: 1)).orders) == work.orders, "orders changed in their file")
            var known: [Int32: (isDrained: Bool, time: Int64)] = [2: (true, 7000)]
            known.merge(work.reconcile(with: known, at: 10_000)) { $1 }
            try require(work.reconcile(with: known, at: 10_000).isEmpty, "the drains do not settle")
            work.revoke(.drain(2), at: 10_000)
            try require(work.order(for: .drain(2), at: 10_000) == nil, "a drain cannot be ended")
        }
        var (history, copy) = (History(startedAt: 3), History(startedAt: 3))
        _ = try? history.read(Array(#"{"format":"opensips-bin history","version":1}\#n"#.utf8) + bytes + [10])
        history.note(repairs: ["a": 1], on: 1, areWritten: true, at: 4)
        _ = history.note([], at: 100)
        guard case .replace(let file)? = history.takeWrite() else { throw Violation("the first write must be whole") }
        try require((try? copy.read(file)) == true && copy.entries.count == history.entries.count, "entries were lost")
        try require(copy.entries.joined.count <= copy.entries.count, "joining has added entries")
        let packets = EarlierPackets(file: Array("opensips-bin packets 1\n".utf8) + bytes)
        let memory = MemberHistory(at: IPEndpoint(.unspecified, port: 0), since: .now)
        try require(EarlierPackets(file: packets.file(followedBy: memory)).bytes == packets.bytes, "packets were lost")
        if let former = try? Presence(bytes: bytes) {
            var present = Presence(boot: "", at: 20)
            let entries = [present.follow(former), present.note(serverRun: 15...20)].compactMap(\.self)
            try require(entries.allSatisfy { $0.from <= $0.to }, "an event ends before it begins")
            try require((try? Presence(bytes: present.bytes)) == present, "a presence changed in its file")
        }
        if let record = RunRecord(bytes: bytes) {
            try require(RunRecord(bytes: record.bytes) == record, "a record changed")
        }
        var setup = AgentSetup()
        setup.addsToken = true
        guard var text = try? ConfigurationText(bytes), (try? setup.apply(to: &text)) != nil else { return }
        let once = text.bytes
        try? setup.apply(to: &text)
        try require(text.bytes == once, "a second set-up changes the file")
    }
}
