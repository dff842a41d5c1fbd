import BINWire
import NIOCore
import TestSupport
import Testing

@testable import BINTransport

@Suite struct SenderStateTests {
    /// Simulates the callers and the connection of a sender, and records whether each packet was written or lost.
    private struct Model {
        var state: SenderState
        var waiting: Set<SenderState.Caller> = []
        var accepted: UInt64 = 0
        var written: UInt64 = 0
        var lost: UInt64 = 0
        var begunChunks = 0

        mutating func handle(_ event: (inout SenderState, inout SenderState.Actions) -> Void) {
            var actions = SenderState.Actions()
            event(&state, &actions)
            for (caller, result) in actions.answers {
                #expect(waiting.remove(caller) != nil, "a caller gets two answers")
                guard case .success(let number) = result else { continue }
                accepted += 1
                #expect(number == accepted)
            }
            for case .lost(let range, _) in actions.events { lost += UInt64(range.count) }
        }

        mutating func write(at now: NIODeadline) {
            written += UInt64(state.endWrites(begunChunks))
            var next = SenderState.NextWrite.nothing
            handle { next = $0.beginWrite(at: now, &$1) }
            begunChunks = if case .chunks(let chunks, _) = next { chunks.count } else { 0 }
        }
    }

    @Test(arguments: [DeliveryMode.reportingLosses, .failingAtLoss, .perConnection, .acknowledged])
    func `each caller gets one answer, and each packet is delivered or reported as lost`(mode: DeliveryMode) {
        var random = SeededRandom.printed()
        var configuration = TCPClient.Configuration()
        configuration.mode = mode
        configuration.queuedPackets = 4
        for _ in 0..<100 {
            var model = Model(state: SenderState(configuration))
            model.state.connected()
            for step in UInt64(1)...100 {
                let now = NIODeadline.uptimeNanoseconds(step * 30_000)
                switch Int.random(in: 0..<10, using: &random) {
                case 0..<5:
                    model.waiting.insert(step)
                    model.handle { $0.send(packet(), count: 1, for: step, &$1) }
                case 5, 6: model.write(at: now)
                case 7:
                    let caller = UInt64.random(in: 1...step, using: &random)
                    model.handle { $0.cancel(caller, &$1) }
                case 8 where mode == .acknowledged:
                    let number = model.state.queue.writtenThrough
                    var isValid = false
                    model.handle { isValid = $0.acknowledge(through: number, resumes: false, at: now, &$1) }
                    #expect(isValid)
                default:
                    let loss = mode == .acknowledged ? nil : TransportError(.packetsLost, "broken")
                    model.handle { $0.disconnected(.broken, loss: loss, &$1) }
                    model.begunChunks = 0
                    model.state.connected()
                }
            }
            model.handle { _ = $0.finish(&$1) }
            let delivered = mode == .acknowledged ? model.state.confirmedThrough : model.written
            #expect(model.waiting.isEmpty)
            #expect(delivered + model.lost == model.accepted)
        }
    }
}
