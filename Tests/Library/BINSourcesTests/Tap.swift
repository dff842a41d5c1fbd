import BINCapture
import BINManagement
import BINWire
import Foundation
import Synchronization

/// The frames that a capture on the host of server 1 would see.
final class Tap: Sendable {
    private struct Stream {
        let source: IPEndpoint
        let destination: IPEndpoint
        var sequence: UInt32 = 1
    }

    private struct State {
        var streams: [[IPAddress]: Stream] = [:]
        var frames: [(time: CaptureTime, bytes: [UInt8], port: UInt16)] = []
        var lastPort: UInt16 = 40_000
        var isLosing = false
        var losses = 0

        mutating func append(_ payload: [UInt8], flags: UInt8, on stream: Stream) {
            guard !isLosing else { return }
            var bytes: [UInt8] = []
            IPFrame.appendTCP(
                payload.span.bytes, IPFrame.TCPFields(sequence: stream.sequence, acknowledgement: 0, flags: flags),
                from: stream.source, to: stream.destination,
                identification: UInt16(truncatingIfNeeded: frames.count + 1),
                to: &bytes)
            frames.append((.now, bytes, stream.destination.port))
        }
    }

    private let state = Mutex(State())

    func record(_ packet: [UInt8], from source: IPAddress, to destination: IPEndpoint) {
        state.withLock { state in
            state.lastPort &+= state.streams[[source, destination.address]] == nil ? 1 : 0
            var stream =
                state.streams[[source, destination.address]]
                ?? Stream(source: IPEndpoint(source, port: state.lastPort), destination: destination)
            state.append(packet, flags: 0x18, on: stream)
            stream.sequence &+= UInt32(packet.count)
            state.streams[[source, destination.address]] = stream
        }
    }

    /// Resets all connections of a host.
    func reset(_ host: IPAddress) {
        state.withLock { state in
            for (ends, stream) in state.streams where ends.contains(host) {
                state.append([], flags: 0x04, on: stream)
                state.streams[ends] = nil
            }
        }
    }

    func clear() { state.withLock { $0.frames = [] } }

    func setLosing(_ isLosing: Bool) {
        state.withLock { state in
            state.isLosing = isLosing
            state.losses += isLosing ? 0 : 1
        }
    }

    /// The frames so far, as a pcap file.
    var file: Data {
        var options = CaptureFileWriter.Options()
        options.linkType = .rawIP
        var writer = CaptureFileWriter(options)
        for (time, bytes, _) in state.withLock({ $0.frames }) {
            writer.append(frame: bytes.span.bytes, originalLength: bytes.count, at: time)
        }
        return Data(writer.takeBytes())
    }

    /// Passes on new frames, as a network interface does.
    var frames: LocalTraffic.Frames {
        { [self] filter, isDone, receive in
            let losses = state.withLock { $0.losses }
            var next = state.withLock { $0.frames.count }
            while !isDone() {
                let (frames, isComplete) = state.withLock { (Array($0.frames[next...]), $0.losses == losses) }
                guard isComplete else { return }
                for (time, bytes, port) in frames where filter.split(separator: " ").contains("\(port)") {
                    let frame = CapturedFrame(
                        time: time, linkType: .rawIP, originalLength: bytes.count, capturedLength: bytes.count,
                        position: 0)
                    receive(bytes.span.bytes, frame)
                }
                next += frames.count
                usleep(10_000)
            }
        }
    }
}
