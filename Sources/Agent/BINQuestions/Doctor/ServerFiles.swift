import BINAnalysis
import BINCapture
import BINManagement
package import BINMessages
import LibC
import ServerFacts

/// The files that a user gives to the doctor, sorted by their content: captures, configurations and logs. Reading them blocks.
package struct ServerFiles: Sendable {
    package private(set) var captures: [String] = []
    private var configurations: [ServerSettings] = []
    private var logs: [LogReview] = []

    package init() {}

    /// - Parameter release: the release of the servers, on which a few defaults depend.
    package init(_ paths: [String], release: Release?) throws {
        for path in paths {
            let name = ByteInput.name(of: path)
            guard let start = InputPreview.text(of: path), HexDump.capture(from: start) == nil else {
                captures.append(path)
                continue
            }
            let isScript = Self.isScript(start)
            var (bytes, log) = ([UInt8](), LogReview(name: name))
            do throws(CaptureError) {
                try InputPreview.read(try ByteInput(path: path)) { part in
                    if isScript { bytes += part } else { log.read(part) }
                    return bytes.count <= ScriptReader.sizeLimit
                }
            } catch {
                throw ServerFailure(error.description(in: path).replacing("the capture", with: "the file"))
            }
            log.finish()
            if isScript {
                var settings = ScriptReader.settings(in: bytes, at: name) {
                    (path, limit) throws(ScriptReader.Unreadable) in
                    try WholeFile(path).regularContents(upTo: limit)
                }
                settings.release = release
                configurations.append(settings)
            } else if log.isOfServer {
                logs.append(log)
            } else if log.isOfAgent {
                throw ServerFailure(
                    "\(name): this is the log of opensips-bin, and no configuration or log of OpenSIPS; "
                        + "'opensips-bin status' and 'opensips-bin history' show what the agent has found")
            } else if start.filter({ $0 != 0 }).contains("-- No entries --".utf8) {
                throw ServerFailure(
                    "\(name): the journal has no entries; check the unit and the time, and run journalctl with sudo")
            } else {
                throw ServerFailure("\(name): this is neither pcap nor pcapng, and no configuration or log of OpenSIPS")
            }
        }
    }

    /// Returns whether a text is a configuration.
    ///
    /// A server quotes its configuration after an error, and the agent does so in its remedies. A configuration may
    /// quote a log in a comment.
    private static func isScript(_ start: [UInt8]) -> Bool {
        let words = ["modparam", "loadmodule", "include_file", "import_file", "udp:", "tcp:", "tls:", "bin:", "bins:"]
        let text = start.filter { $0 != 0 }
        guard ScriptReader.recognises(start), words.contains(where: { text.contains($0.utf8) }) else { return false }
        var log = LogReview(name: "")
        var isInComment = false
        for line in text.split(separator: 10) {
            let code = line.drop { $0 <= 32 || $0 > 127 }
            if code.starts(with: "/*".utf8) { isInComment = true }
            if !isInComment, !(code.first.map("#*/".utf8.contains) ?? true) { log.read(Array(line) + [10]) }
            if code.contains("*/".utf8) { isInComment = false }
            if log.isOfServer || log.isOfAgent { return false }
        }
        return true
    }

    /// Whether there is a configuration or a log.
    package var hasTexts: Bool { !configurations.isEmpty || !logs.isEmpty }

    /// Adds the files to the observations. A named configuration replaces the one that was found for its node.
    func add(to cluster: inout ObservedCluster) {
        let named = Set(configurations.compactMap(\.node))
        let releases = cluster.live.servers.compactMapValues(\.release)
        cluster.configurations.removeAll { $0.node.map(named.contains) == true }
        cluster.configurations += configurations.map { file in
            var file = file
            file.release = file.release ?? file.node.flatMap { releases[$0] }
            return file
        }
        cluster.logs = logs
    }
}
