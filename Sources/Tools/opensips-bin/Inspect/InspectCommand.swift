import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import Synchronization

struct InspectCommand: ParsableCommand, CapturesLocally {
    static let configuration = CommandConfiguration(
        commandName: "inspect",
        abstract: "Decode captured or live BIN traffic, packet by packet.",
        discussion: """
            opensips-bin inspect capture.pcap
            opensips-bin inspect --interface any --filter 'aor=alice'

            Reads pcap and pcapng files, and merges them by time. BIN traffic is recognised by its content, on any port. \
            The body of an unknown capability is shown as bytes, unless --schema describes it.

            Lines are as wide as the terminal, or as the environment variable COLUMNS says. In a pipe or file they are complete.

            A filter has one or more terms, combined by '&&', '||', '!' and parentheses. A term is KEY=VALUE, or has != ~ \
            (contains) < > <= or >= instead of =. Keys are capability, message, type, version, layout, length, node, cluster, \
            source, destination, time and every field name. '*' stands for any text and '|' separates alternatives:

              --filter 'message=contact-* && (aor=alice || aor=bob)'
              --filter 'time>=2026-11-22 11:12:04 && !node=3'

            Exit status: 0 every packet was decoded to its last byte, 1 a file could not be read, \
            2 wrong usage, 3 at least one packet was not decoded to its last byte.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @Flag(name: .shortAndLong, help: "Browse the packets in the terminal: search, ladder, details. '?' shows the keys.")
    var interactive = false

    @Option(help: "Capture live from this network interface (needs libpcap and permission).")
    var interface: String?

    @Option(
        help:
            "Show only packets from or to this port; may be repeated. With --interface, the default is the ports of the server on this machine."
    )
    var port: [UInt16] = []

    @Option(help: "A capture filter in pcap's language, for --interface.")
    var bpf: String?

    @Flag(name: .shortAndLong, help: "Show all fields.")
    var verbose = false

    @Flag(name: [.customShort("x"), .customLong("hex")], help: "Show all bytes, each beside its field.")
    var hex = false

    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Flag(help: "Print counts by capability, type and version, and the releases that fit each node.")
    var stats = false

    @Option(help: "Also send the packets to Homer at this address, such as udp:10.0.0.5:9060 (HEP3).")
    var hep: HEPAddress?

    @OptionGroup var display: DisplayArguments

    @OptionGroup var selection: FilterArguments

    @Option(
        help: "The release of all senders, such as 3.4.18 or 3.4 (default: detected).",
        transform: Release.init(argument:))
    var release: Release?

    @Flag(help: "Encode every packet again from its fields; a difference counts as an error.")
    var verify = false

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    var needsPorts: Bool { interface != nil && port.isEmpty && bpf == nil }

    func validate() throws {
        if servers.isRequested, interface == nil {
            throw ValidationError("--mi and --local work with --interface only")
        }
        if files.isEmpty, interface == nil {
            throw ValidationError("name a capture file, '-' for standard input, or --interface")
        }
        if !files.isEmpty, interface != nil {
            throw ValidationError("--interface captures live; it cannot be combined with files")
        }
        if bpf != nil, interface == nil { throw ValidationError("--bpf works with --interface only") }
        if json, verbose || hex {
            throw ValidationError("--json shows all fields; it cannot be combined with -v and -x")
        }
        if interactive, json || verbose || hex || stats || verify || hep != nil {
            throw ValidationError("--interactive cannot be combined with --json, -v, -x, --stats, --verify and --hep")
        }
        if interactive, files.contains("-") {
            throw ValidationError("--interactive needs standard input for keys: name a capture file")
        }
        if files.filter({ $0 == "-" }).count > 1 { throw ValidationError("'-' can be given only once") }
    }

    func run() throws {
        if interactive { return try browse() }
        let output = OutputBuffer()
        var sink = InspectSink(
            output, style(output), filter: try selection.filter, interpreter: try selection.interpreter(for: release),
            verifies: verify,
            statistics: stats, flushesEachPacket: interface != nil)
        sink.hep = try hep?.open()
        var isReadable = true
        if let interface {
            Interruption.watch()
            isReadable = capture(interface, output, &sink)
        } else {
            let progress = Progress(besideOutput: stats)
            // Other threads print the JSON, so a warning could appear before its packets, or inside a line.
            let warnings = Mutex<[String]>([])
            let set =
                json && !stats
                ? CaptureSet(files, for: .streaming, progress: progress.update) { text in
                    warnings.withLock { $0.append(text) }
                }
                : CaptureSet(files, for: .streaming, showing: progress)
            func warn() {
                for text in warnings.withLock({ exchange(&$0, with: []) }) {
                    progress.finish()
                    sink.complain("warning: \(text)")
                }
            }
            warn()
            for (index, part) in set.unrelatedParts.enumerated() {
                if index > 0 { sink.beginNextCapture() }
                if !read(part, &sink, progress) { isReadable = false }
                warn()
                if sink.isClosed() { break }
            }
        }
        if let statistics = sink.statistics {
            if json {
                output.append(line: statistics.json(sink.interpreter))
            } else {
                statistics.print(sink.interpreter, to: output)
            }
        }
        sink.finish()
        if sink.isFruitless, let key = sink.filter.unorderedKey {
            throw CommandFailure("the filter cannot compare '\(key)', whose values are texts: use =, != or ~")
        }
        if sink.isFruitless { Terminal.complain("none of \(sink.packets) packets passes the filter") }
        if verify { Terminal.complain("\(sink.packets) packets verified, \(sink.failures) not reproduced") }
        if !isReadable { throw ExitCode(1) }
        if sink.failures > 0 { throw ExitCode(3) }
    }

    private var ports: Set<UInt16>? { port.isEmpty ? nil : Set(port) }

    /// Shows the packets in the interactive view.
    private func browse() throws {
        let expressions = selection.expressions
        let browser = PacketBrowser(
            title: interface ?? files.joined(separator: " "), layout: display.columns,
            interpreter: try selection.interpreter(for: release),
            query: expressions.count > 1 ? "(\(expressions.joined(separator: ") && (")))" : expressions.first ?? "",
            follows: interface != nil)
        var failure: CaptureError?
        var source = interface ?? ""
        if let interface {
            var live = try LiveCapture(interface: interface, filter: captureFilter)
            var assembler = PacketAssembler(ports: ports)
            failure = try InteractiveInspection.run(browser, display.terminal) { sink throws(CaptureError) in
                guard let frame = try live.next(timeoutMilliseconds: 0) else { return false }
                assembler.receive(
                    frame: live.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength,
                    at: frame.time, into: &sink)
                return true
            }
        } else {
            let warnings = Mutex<[String]>([])
            // The view would overwrite the warnings.
            defer { for warning in warnings.withLock({ $0 }) { Terminal.complain("warning: \(warning)") } }
            let progress = Progress(besideOutput: true)
            let capture = CaptureSet(files, for: .streaming, progress: progress.update) { warning in
                warnings.withLock { $0.append(warning) }
            }
            progress.finish()
            var reader = CaptureFiles(capture, ports: ports)
            var damage: CaptureError?
            failure = try InteractiveInspection.run(browser, display.terminal) { sink throws(CaptureError) in
                let bytes = reader.bytesRead
                sink.browser.percentRead = reader.totalBytes.flatMap { bytes < $0 ? bytes * 100 / $0 : nil }
                do throws(CaptureSet.Failure) {
                    if try reader.readFrame(into: &sink) { return true }
                } catch {
                    // The next call continues with the other files.
                    if damage == nil { (damage, source) = (error.error, error.file) }
                    return true
                }
                sink.browser.percentRead = nil
                if let damage { throw damage }
                return false
            }
            failure = failure ?? damage
        }
        if let failure { throw CommandFailure(failure.description(in: source)) }
    }

    private func style(_ output: OutputBuffer) -> InspectSink.Style {
        if stats { return .nothing }
        if json { return interface == nil ? .jsonThreads(JSONThreads()) : .json(PacketJSON(output)) }
        return .text(
            PacketText(output, display.terminal, hex ? .bytes : verbose ? .fields : .line, display.columns))
    }

    /// Passes the packets of a capture to `sink`. Returns false if a file cannot be read.
    private func read(_ capture: CaptureSet, _ sink: inout InspectSink, _ progress: Progress) -> Bool {
        let flush = sink.flush
        var reader = CaptureFiles(capture, ports: ports)
        var isReadable = true
        while !sink.isClosed() {
            do throws(CaptureSet.Failure) {
                guard try reader.readFrame(into: &sink, beforeReading: flush) else { break }
                progress.update(reader.name, reader.bytesRead, reader.totalBytes)
            } catch {
                progress.finish()
                sink.finish()
                Terminal.complain("\(error)")
                isReadable = false
            }
        }
        progress.finish()
        if isReadable, reader.packets == 0, !sink.isClosed() {
            Terminal.complain("\(reader.name): no BIN packet among \(reader.frames) frames")
        }
        return isReadable
    }

    /// The filter of libpcap for `--bpf` and `--port`.
    private var captureFilter: String {
        let portFilter = port.map { "port \($0)" }.joined(separator: " or ")
        return [bpf, portFilter.isEmpty ? nil : portFilter].compactMap { $0.map { "(\($0))" } }
            .joined(separator: " and ")
    }

    /// Captures packets from a network interface until the user interrupts the command. Returns false after an error.
    private func capture(_ interface: String, _ output: OutputBuffer, _ sink: inout InspectSink) -> Bool {
        var assembler = PacketAssembler(ports: ports)
        do throws(CaptureError) {
            var live = try LiveCapture(interface: interface, filter: captureFilter)
            while !Interruption.isRequested, !output.isClosed {
                guard let frame = try live.next(timeoutMilliseconds: 200) else { continue }
                assembler.receive(
                    frame: live.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength,
                    at: frame.time, into: &sink)
            }
        } catch {
            Terminal.complain("\(error)")
            return false
        }
        return true
    }
}
