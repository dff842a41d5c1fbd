import BINCapture
import Testing

@testable import BINAnalysis

@Suite struct ProbedPortTests {
    @Test(arguments: [true, false])
    func `short connections count as dropped only if the server ends them first`(isProbe: Bool) {
        var state = ObservedConnections(port: 5555)
        for step in 0..<4 {
            let (port, time) = (UInt16(40_000 + step), CaptureTime(nanosecondsSinceEpoch: Int64(step) * 2_000_000_000))
            state.noteRequest(from: port, at: time)
            state.noteAcceptance(of: port, at: time)
            if isProbe { state.noteWithdrawal(of: port, at: time) }
            state.noteClosure(of: port, at: time)
            state.noteWithdrawal(of: port, at: time)
        }
        #expect(state.dropped?.count == (isProbe ? nil : 4) && (state.failure == nil) == isProbe)
    }

    @Test(arguments: [(250, 0, true), (120, 120, true), (1, 250, false), (250, 5000, false)])
    func `a client that ends each connection at its slow answer has given up`(answer: Int64, end: Int64, fails: Bool) {
        var state = ObservedConnections(port: 5555)
        for step in Int64(0)..<4 {
            func time(_ milliseconds: Int64) -> CaptureTime {
                CaptureTime(nanosecondsSinceEpoch: (step * 10_000 + milliseconds) * 1_000_000)
            }
            let port = UInt16(40_000 + step)
            state.noteRequest(from: port, at: time(0))
            state.noteAcceptance(of: port, at: time(answer))
            state.noteWithdrawal(of: port, at: time(answer + end))
        }
        #expect((state.failure?.advice(for: "").contains("tcp_connect_timeout") == true) == fails)
        state.noteUse(of: 40_003, at: CaptureTime(nanosecondsSinceEpoch: 60_000_000_000))
        #expect(state.failure == nil)
    }
}
