import AgentProtocol
import BINWire

extension FuzzProperty {
    /// A message of an agent keeps its value, and no questions or answers make a comparison trap or go on for ever.
    static let agent = FuzzProperty(
        "agent", largestInput: 2000, inputs: JSONInputs(examples: agentExamples + rowExamples + [deflatedExample])
    ) { input throws(Violation) in
        guard let message = try? AgentMessage(decoding: input.array) else { return }
        let again = try? AgentMessage(decoding: message.encoded())
        try require(again == message, "the message changes when it is written again")
        switch message.content {
        case .compare(_, let questions):
            let answers = agentRecords.answers(to: questions)
            try require(
                answers.isEmpty == questions.isEmpty && answers.count <= questions.count, "wrong number of answers")
            try require((try? AgentMessage(.compared(answers), number: 1, node: 1).encoded()) != nil, "too long")
        case .compared(let answers):
            var (walk, comparison, step) = (DigestWalk(agentRecords), PeerComparison(), 0)
            while step < 20, case let count = walk.questions.count, count > 0 {
                guard (try? walk.take(Array(answers.prefix(count)), comparing: agentRecords)) != nil else { break }
                comparison.note(walk.differences, at: .seconds(step))
                try require(Set(comparison.lasting).isSubset(of: walk.differences), "an ended difference counts")
                step += 1
            }
        case .changes(let page):
            var merge = PacketSequencer()
            merge.expect([1])
            for second in 0..<2 { _ = merge.take(page, of: 1, askedAt: .seconds(second), at: .seconds(second + 1)) }
            try require(merge.release(at: .seconds(10)).count == page.changes.count, "a change waits for ever")
        case .site(_, let body): try RowProperty.check(body)
        case .askChanges(_, let next, _): _ = ChangeLog(run: 0).page(from: next, at: .zero)
        default: break
        }
    }

    private static let agentRecords = RecordDigest((0..<100).map { .init(identity: ["\($0)"], name: "user\($0)") })

    private static let rowExamples = RowProperty.examples.map {
        Array((#"AGNT{"version":1,"number":7,"node":2,"type":"site","status":200}"# + "\n" + $0).utf8)
    }

    private static var deflatedExample: [UInt8] {
        (try? AgentMessage(.report(HostReport()), number: 7, node: 2).encoded()) ?? []
    }

    private static let agentExamples: [[UInt8]] = [
        #""type":"ask-report""#, #""type":"refusal","reason":"why""#, #""type":"found","next":"10","complete":true"#,
        #""type":"compare","kind":"contact","ranges":[["0",0,"1"],["a000000000000000",1,"ff"]]"#,
        #""type":"compared","ranges":[{"records":[["1f","alice"]]},null]"#,
        #""type":"compared","ranges":[{"parts":[\#(Array(repeating: #""1""#, count: 16).joined(separator: ","))]}]"#,
        #""type":"compare","kind":"contact","routes":true,"ranges":[["a000000000000000",1,"ff"]]"#,
        #""type":"compared","ranges":[{"records":[["1f","alice","2e"]]}]"#,
        #""type":"ask-changes","reader":1,"next":7"#,
        #""type":"changes","run":1,"first":2,"now":30,"more":true,"changes":[[20,0],[10,0]]"#,
        #""type":"ask-snapshot","ticket":1,"kinds":["contact"],"packet":2,"offset":0"#,
        #""type":"ledger","release":"3.6.8","run":5,"next":8,"now":9,"gaps":0,"path":"none","breaks":1,"announcements":[],"#
            + #""counts":[],"testimony":{"gap":2,"blind":1,"age":3,"tenures":[["a",[1,9]]],"checks":[[0,3,2,[[1,[1,2]]]]]}"#,
        #""type":"ask-ledger","reader":1,"now":3,"run":5,"next":7,"announcement":1"#,
        #""type":"ledger","release":"3.6.8","run":5,"next":8,"now":9,"gaps":0,"path":"none","breaks":1,"announcements":[0]"#,
        #""type":"same-ledger","now":9,"nextCount":2,"waited":1"#,
        #""type":"ask-site","method":"PUT","target":"/v1/published","content":"a/b""#, #""type":"site","status":200"#,
        #""type":"search","kind":"dialog","text":"a","user":true,"after":"10","limit":5"#,
        #""type":"report","host":"h","release":"3.6.8","contacts":1,"findings":[{"rule":"r"}],"cluster":{"tags":{"v":true},"#
            + #""peers":[{"node":1,"url":"bin:h:1","link":"Up","enabled":true}],"links":[{"node":2,"neighbours":[1]}]}"#,
        #""type":"report","serial":1,"readingAge":5,"reached":[1],"addresses":{"192.0.2.1":"hidden"},"#
            + #""leftovers":{"dialog":{"hashes":["1f"],"until":9}},"otherClusters":{"2":{"capabilities":{"c":true},"#
            + #""disabled":["d"],"links":[{"node":1,"neighbours":[2]}],"meshes":[{"node":2,"except":[3]}]}}"#,
        #""type":"report","examination":{"number":1,"memory":[9,4],"age":3,"syncs":{"c":"r"},"absent":["m"],"held":[1,2],"#
            + #""trunks":{"v/1":"t"},"sockets":["s"],"load":[1,2,["s"]],"waiting":{"s":1},"working":["s"],"pings":true,"#
            + #""localBinds":[4]}"#,
        #""type":"report","examination":{"lists":{"l":{"rows":{"a":"b"},"folded":false,"local":true,"obstacle":"o","#
            + #""verdict":{"peers":{"1":{"equal":true},"2":{"obstacle":"o"},"3":{"rows":[["n","a","b"]],"count":2}}}}}}"#,
        #""type":"report","examination":{"settings":{"file":"f","release":"4.0.1","gaps":["g"],"hidden":["usrloc"],"#
            + #""values":{"core.loadmodule":["a","b"],"clusterer.my_node_id":["1"]},"unknown":["core.socket"]}}"#,
        #""type":"ledger","release":"4.0.1","run":5,"next":8,"now":9,"gaps":0,"path":"none","breaks":1,"announcements":[],"#
            + #""counts":[0],"tags":["a"],"taken":[["a",4]],"true":[1],"false":[2],"listenedFor":3,"drains":1,"testimony":"#
            + #"{"gap":2,"blind":1,"age":3,"tenures":[],"checks":[],"outage":[1,2],"corrected":1,"unlogged":[0]}"#,
        #""type":"ask-ledger","reader":1,"now":3,"run":5,"next":7,"heard":[2],"cluster":1,"known":4,"wait":9"#,
    ].map { Array("AGNT{\"version\":1,\"number\":7,\"node\":2,\($0)}\n".utf8) }
}
