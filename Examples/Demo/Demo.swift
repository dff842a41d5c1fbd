import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINWire
import LibC
import Phrases

/// Shows an ``Exchange``. Then prints the first packets of a capture that are not PINGs or PONGs, and the findings of the doctor. It builds much faster than the command line.
@main struct Demo: PacketSink {
    private let output = OutputBuffer()
    private let text: PacketText
    private var interpreter = Interpreter()
    private var description = PacketDescription()
    private var packets = 0
    private var shown = 0

    private static let shownPackets = 5

    init() { text = PacketText(output, Terminal(hasColour: false), .line) }

    static func main() {
        var demo = Demo()
        do {
            let capture = CaptureSet(Array(CommandLine.arguments.dropFirst()))
            let recording = try Recording(observing: capture, release: nil, progress: nil)
            try Exchange.show(on: demo.output)
            demo.output.append("\nThe capture begins with these packets:\n\n")
            try recording.read(into: &demo)
            demo.text.flush()
            demo.output.append("\n\(demo.packets.counted("packet")), of which \(demo.shown) are shown.\n\n")
            demo.diagnose(try recording.observedCluster())
            demo.output.append("\n'make build' builds the command line, whose 'inspect' and 'doctor' tell more.\n")
            demo.output.append("'make demo-cluster' shows the agent in a simulated cluster.\n")
            demo.output.flush()
        } catch {
            let errors = OutputBuffer(descriptor: 2)
            errors.append("\(error)\n".printableLines)
            errors.flush()
            exit(1)
        }
    }

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        packets += 1
        guard shown < Self.shownPackets else { return }
        interpreter.interpret(bytes, header, from: origin.source.address, into: &description)
        text.learn(description, from: origin)
        guard ![.ping, .pong].contains(description.candidate?.kind) else { return }
        shown += 1
        text.packet(bytes, header, description, from: origin)
    }

    private func diagnose(_ cluster: ObservedCluster?) {
        guard let cluster else { return output.append("There is no packet of a cluster (OpenSIPS 2.3 and later).\n") }
        let findings = cluster.findings()
        if findings.isEmpty { output.append(cluster.scope + "\n") }
        for finding in findings {
            output.append("\(finding.severity.rawValue)  \(finding.rule)\n")
            let lines = [finding.summary, finding.effect, finding.remedy].flatMap {
                Paragraphs.wrapped($0.printable, indent: 2)
            }
            for line in lines + finding.commands.map({ "  " + $0.printable }) { output.append("  \(line)\n") }
        }
        for spot in cluster.blindSpots(beside: findings) { output.append("Not checked: \(spot.printable).\n") }
    }
}
