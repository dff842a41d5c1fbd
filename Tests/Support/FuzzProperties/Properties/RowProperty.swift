import AgentProtocol
import BINMessages
import ServerFacts

/// The part of the property `agent` that covers the bodies with which agents compare rows.
enum RowProperty {
    private static let own = RowSnapshot((0..<100).map { SharedRow(id: SharedRow.id([$0]), isNumber: $0 < 50) })

    static let examples = [
        #"{"ask":"sums","bits":3,"age":5}"#, #"{"ask":"page","serial":1,"groups":[0,5],"bits":3,"from":9}"#,
        #"{"ask":"history","ids":[1,2],"age":7}"#, #"{"answer":"sums","sums":[1],"serial":1,"age":2,"cost":3}"#,
        #"{"answer":"page","rows":[[1,2,3,1,4],[5,6,7,0]]}"#,
        #"{"answer":"history","rows":[{"change":1,"expired":true,"name":"a"}]}"#,
    ]

    /// A body keeps its value, and neither it nor a packet of the server makes a comparison trap.
    static func check(_ body: [UInt8]) throws(Violation) {
        if let request = RowRequest(bytes: body) {
            try require(RowRequest(bytes: request.bytes) == request, "the request changes when it is written again")
            if case .page(_, let groups, let bits, let from) = request {
                let page = own.page(of: groups, bits: bits, in: from ... .max)
                try require(page.rows.count <= own.rows.count, "a page repeats rows")
            }
        }
        if let answer = RowAnswer(bytes: body) {
            try require(RowAnswer(bytes: answer.bytes) == answer, "the answer changes when it is written again")
            if case .page(let page) = answer {
                let sums = [Int64](repeating: 0, count: 1 << own.bits)
                var walk = try? RowWalk(own, sums: sums, serial: 0, ages: (0, .max), blur: .max)
                try? walk?.take(page)
                try require(walk?.total ?? 0 <= own.rows.count + page.rows.count, "a row differs twice")
            }
        }
        var journal = RowJournal()
        for capability in [SharedData.b2bua, SharedData.cache, SharedData.presence] {
            journal.note(body, of: capability, at: .seconds(1), after: (own, .zero))
        }
        var collector = RowCollector()
        collector.add(cacheSync: body, of: .newest)
    }
}
