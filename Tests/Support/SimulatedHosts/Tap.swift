import BINCapture
import BINManagement
import BINWire
package import Foundation
import Scheduling

/// The frames that a capture on one host sees.
package final class Tap: @unchecked Sendable {
    private struct Frame {
        let time: CaptureTime
        let bytes: [UInt8]
        let ends: [IPEndpoint]
    }

    private var frames: [Frame] = []
    private var isLosing = false
    /// The number of periods in which frames were lost.
    private var losses = 0
    private let readers = Subscribers()

    func record(_ payload: [UInt8], _ fields: IPFrame.TCPFields, of socket: SimulatedSocket) {
        guard !isLosing else { return }
        var bytes: [UInt8] = []
        IPFrame.appendTCP(
            payload.span.bytes, fields, from: socket.local, to: socket.remote,
            identification: UInt16(frames.count % 65_535 + 1), to: &bytes)
        let time = CaptureTime(nanosecondsSinceEpoch: socket.host.site.unixNanoseconds)
        frames.append(Frame(time: time, bytes: bytes, ends: [socket.local, socket.remote]))
        readers.ring()
    }

    /// Forgets the frames so far. No capture may run.
    package func clear() { frames = [] }

    package func setLosing(_ isLosing: Bool) {
        self.isLosing = isLosing
        losses += isLosing ? 0 : 1
        readers.ring()
    }

    /// The frames so far, as a pcap file.
    package var file: Data {
        var options = CaptureFileWriter.Options()
        options.linkType = .rawIP
        var writer = CaptureFileWriter(options)
        for frame in frames {
            writer.append(frame: frame.bytes.span.bytes, originalLength: frame.bytes.count, at: frame.time)
        }
        return Data(writer.takeBytes())
    }

    /// Passes on new frames, until the task is cancelled or frames are lost.
    func read(_ filter: CaptureFilter, _ receive: (RawSpan, CapturedFrame) -> Void) async {
        let formerLosses = losses
        var next = frames.count
        while (try? await readers.first { next < frames.count || losses != formerLosses ? () : nil }) != nil {
            guard losses == formerLosses, !Task.isCancelled else { return }
            let frame = frames[next]
            next += 1
            guard frame.ends.contains(where: { filter.ports.contains($0.port) }),
                !frame.ends.suffix(filter.hearsExcluded ? 1 : 2).contains(where: { $0.address == filter.excluded })
            else { continue }
            let length = frame.bytes.count
            receive(
                frame.bytes.span.bytes,
                CapturedFrame(
                    time: frame.time, linkType: .rawIP, originalLength: length, capturedLength: length, position: 0))
        }
    }
}
