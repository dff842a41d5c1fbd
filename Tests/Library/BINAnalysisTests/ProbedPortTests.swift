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
            if isProbe { state.noteWithdrawal(of: port) }
            state.noteClosure(of: port, at: time)
            state.noteWithdrawal(of: port)
        }
        #expect(state.dropped?.count == (isProbe ? nil : 4) && (state.failure == nil) == isProbe)
    }
}
