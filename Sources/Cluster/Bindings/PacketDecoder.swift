import BINFormats
import BINMessages
import BINWire
import OpenSIPSBIN
import Synchronization

/// The state behind an `osbin_decoder`.
final class PacketDecoder: Sendable {
    private struct State {
        var interpreter: Interpreter
        var splitter: StreamSplitter
        /// The fault that ended the connection.
        var fault: WireError?
    }

    private let framing: Framing?
    private let state: Mutex<Result<State, Failure>>

    init(options: [UInt8]?) {
        do {
            let settings = try Settings(options, known: ["release", "framing"])
            let release = try settings.release
            let framing =
                try settings.value("framing", "2.1, 2.2 or 2.3") { value in
                    Framing.allCases.first { "\($0)" == value.string ?? value.text }
                } ?? release?.framing
            self.framing = framing
            // 2.1 has no connections.
            let splitter = StreamSplitter(framing: framing == .v2_2 ? .v2_2 : .v2_3)
            state = Mutex(.success(State(interpreter: Interpreter(release: release), splitter: splitter)))
        } catch {
            framing = nil
            state = Mutex(.failure(Failure(error)))
        }
    }

    func decode(_ packet: [UInt8]) throws -> Batch {
        try withState { state, output in
            let bytes = packet.span.bytes
            let detected: Framing =
                if case .packet(let found) = Framing.detect(datagram: bytes) { found } else { .v2_3 }
            let header = try PacketHeader(datagram: bytes, framing: framing ?? detected)
            var description = PacketDescription()
            state.interpreter.interpret(bytes, header, from: .unspecified, into: &description)
            if let failure = description.failure { throw failure }
            PacketJSON(output, protectsLargeIntegers: false).packet(bytes, header, description, at: 0)
            return Batch(output, count: 1)
        }
    }

    func feed(_ chunk: [UInt8], into batches: inout [Batch]) throws {
        try withState { state, output in
            if let fault = state.fault { throw fault }
            var (position, count, description) = (0, 0, PacketDescription())
            defer { batches.append(Batch(output, count: count)) }
            let bytes = chunk.span.bytes
            do throws(WireError) {
                while let frame = try state.splitter.next(in: bytes, at: &position) {
                    let packet = state.splitter.bytes(of: frame, in: bytes).array
                    state.interpreter.interpret(packet.span.bytes, frame.header, from: .unspecified, into: &description)
                    // The splitter has passed a packet that lay in one chunk, but not yet one that it joined.
                    let offset =
                        state.splitter.packetOffset - UInt64(frame.chunkOffset == nil ? 0 : frame.header.length)
                    PacketJSON(output, protectsLargeIntegers: false).packet(
                        packet.span.bytes, frame.header, description, at: offset)
                    count += 1
                }
            } catch {
                state.fault = error
                throw error
            }
        }
    }

    private func withState<Value: Sendable>(_ body: (inout State, OutputBuffer) throws -> Value) throws -> Value {
        try state.withLock { result in
            var state = try result.get()
            // Keeps the buffers unique, so that they are not copied.
            result = .failure(.left)
            defer { result = .success(state) }
            return try body(&state, OutputBuffer(descriptor: -1, flushThreshold: 1024))
        }
    }
}
