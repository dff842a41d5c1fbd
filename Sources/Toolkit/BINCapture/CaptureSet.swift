import Synchronization

/// The files of one capture, in any order: the parts of a ring buffer, or one file from each node.
///
/// Files may be compressed, be pipes, or end inside a record. ``CaptureFiles`` merges their frames by time.
package struct CaptureSet: Sendable {
    /// Receives the name of the files that are being read, the number of bytes read and, if known, their size.
    package typealias ProgressHandler = (_ name: String, _ bytes: UInt64, _ total: UInt64?) -> Void

    /// The reason why one of the files cannot be read.
    package struct Failure: Error, Hashable, CustomStringConvertible {
        package let file: String
        package let error: CaptureError

        package var description: String { error.description(in: file) }
    }

    /// How the caller reads the capture. This decides whether a single pipe is copied to a temporary file.
    package enum Use: Sendable {
        /// Once, and each packet as soon as it arrives.
        case streaming
        /// Once, to its end. Without a copy, the events of other services reach the sink.
        case once
        case repeatedly
    }

    struct File: Sendable {
        enum Content {
            case stored(StoredFile)
            case pipe
            case unreadable(CaptureError)
        }

        let path: String
        let content: Content
        /// The corrected times of the first and the last frame; nil if they are unknown.
        var times: (first: CaptureTime, last: CaptureTime)?
        /// The number of nanoseconds by which the clock of the file is ahead.
        var offset: Int64 = 0
        /// Whether the streams of the file must not be joined with those of other files.
        var standsAlone = false
        /// The same number for files that come from one cluster.
        var family = 0

        var size: UInt64? { if case .stored(let file) = content { file.size } else { nil } }

        func open() throws(CaptureError) -> CaptureFileReader {
            switch content {
            case .stored(let file): return try CaptureFileReader(decompressing: ByteInput(file))
            case .pipe: return try CaptureFileReader(decompressing: ByteInput(path: path))
            case .unreadable(let error): throw error
            }
        }
    }

    /// Passes each warning on once, however often the files are read.
    final class Warnings: Sendable {
        private let given = Mutex<Set<String>>([])
        private let handler: @Sendable (String) -> Void

        init(_ handler: @escaping @Sendable (String) -> Void) { self.handler = handler }

        func give(_ warning: String) {
            if given.withLock({ $0.insert(warning).inserted }) { handler(warning) }
        }
    }

    /// The paths, in the order in which they were named.
    package let paths: [String]
    /// The files, in the order of their first frames. Those without frames come first.
    private(set) var files: [File]
    private(set) var warnings: Warnings
    /// Whether any file has a frame, so that empty files are only a part of the capture.
    let hasFrames: Bool
    private(set) var services: ServiceFilter?

    /// The maximum number of files that stay open between reads.
    private static let mostDescriptors = 8
    /// The maximum number of entries in each collection of all surveys together.
    private static let surveyLimit = 1 << 20
    /// The smallest difference of clocks that is worth a warning, in nanoseconds.
    private static let notableOffset: UInt64 = 10_000_000

    /// Finds the order and the clocks of several files, which takes one pass. Errors are thrown when the set is read.
    /// - Parameters:
    ///   - paths: pcap or pcapng files; `-` is standard input.
    ///   - warn: receives a sentence for each file that is cut, is empty or has another clock.
    package init(
        _ paths: [String], for use: Use = .repeatedly, progress: ProgressHandler? = nil,
        warn: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        var files = paths.map { path in
            File(path: path, content: CaptureSet.content(of: path, among: paths.count, use, progress))
        }
        let warnings = Warnings(warn)
        if files.count > 1 { CaptureSet.arrange(&files, warnings, progress) }
        self.init(files, paths: paths, warnings)
        guard use != .streaming, files.allSatisfy({ $0.size != nil }) else { return }
        var silent = self
        silent.warnings = Warnings { _ in }
        services = ServiceFilter { [silent] in
            var survey = ServiceSurvey()
            // The pass that asks for the survey reports the error.
            try? silent.read(into: &survey)
            return survey
        }
    }

    private init(_ files: [File], paths: [String], _ warnings: Warnings) {
        self.files = files
        self.paths = paths
        self.warnings = warnings
        hasFrames = files.contains { $0.times != nil }
    }

    /// The paths as one text, for messages.
    package var name: String { CaptureSet.name(of: paths) }

    /// The sets of files that may come from different clusters, the oldest first. See ``FileRelations/families``.
    package var unrelatedParts: [CaptureSet] {
        var places: [Int: Int] = [:]
        var parts: [[File]] = [[]]
        for file in files {
            let place = file.times == nil ? 0 : places[file.family] ?? places.count
            if file.times != nil { places[file.family] = place }
            if place == parts.count { parts.append([]) }
            parts[place].append(file)
        }
        return parts.map { CaptureSet($0, paths: $0.map(\.path), warnings) }
    }

    /// Reads all files, and passes their packets to `sink`. It still receives all packets before a failure.
    package func read(into sink: inout some PacketSink, progress: ProgressHandler? = nil) throws(Failure) {
        var reader = CaptureFiles(filtering: self)
        defer { reader.finish(into: &sink) }
        while try reader.readFrame(into: &sink) { progress?(reader.name, reader.bytesRead, reader.totalBytes) }
        progress?(reader.name, reader.totalBytes ?? reader.bytesRead, reader.totalBytes ?? reader.bytesRead)
    }

    private static func name(of paths: [String]) -> String {
        paths.count > 1 ? "\(paths.count) files" : ByteInput.name(of: paths.first ?? "")
    }

    private static func content(of path: String, among count: Int, _ use: Use, _ progress: ProgressHandler?)
        -> File.Content
    {
        do throws(CaptureError) {
            if let file = try StoredFile.regular(path, staysOpen: count <= mostDescriptors) { return .stored(file) }
            if count == 1, use == .streaming { return .pipe }
            let name = ByteInput.name(of: path)
            if let file = try StoredFile.copy(of: path, progress: { progress?(name, $0, nil) }) { return .stored(file) }
            if count == 1, use == .once { return .pipe }
            // A missing file is the more likely cause.
            _ = try ByteInput(path: path)
            throw StoredFile.noRoom(for: path, "no file can be created there")
        } catch {
            return .unreadable(error)
        }
    }

    /// Corrects the clocks of the files, and sorts them by time.
    private static func arrange(_ files: inout [File], _ warnings: Warnings, _ progress: ProgressHandler?) {
        let surveys = survey(files, progress)
        let relations = FileRelations(surveys)
        for index in files.indices {
            let (reference, offset) = relations.clocks[index]
            files[index].offset = offset
            files[index].times = relations.times(of: index, surveys)
            files[index].standsAlone = relations.contradicting.contains(index)
            files[index].family = relations.families[index]
            guard offset.magnitude >= notableOffset else { continue }
            warnings.give(
                "the clock of \(ByteInput.name(of: files[index].path)) is \(offset.magnitude / 1_000_000) ms "
                    + "\(offset > 0 ? "ahead of" : "behind") that of \(ByteInput.name(of: files[reference].path)); "
                    + "its times are corrected")
        }
        let never = CaptureTime(nanosecondsSinceEpoch: .min)
        files.sort { ($0.times ?? (never, never)) < ($1.times ?? (never, never)) }
    }

    /// Reads each file up to its end or its damage.
    private static func survey(_ files: [File], _ progress: ProgressHandler?) -> [FileSurvey] {
        let name = name(of: files.map(\.path))
        let total = files.reduce(0) { $0 &+ ($1.size ?? 0) }
        var done: UInt64 = 0
        return files.map { file in
            var survey = FileSurvey(limit: Swift.min(Swift.max(surveyLimit / files.count, 64), 16_384))
            defer { done &+= file.size ?? 0 }
            do throws(CaptureError) {
                var reader = try file.open()
                while let frame = try reader.next() {
                    survey.add(reader.bytes(of: frame), linkType: frame.linkType, at: frame.time)
                    progress?(name, done &+ reader.inputOffset, total)
                }
            } catch {
                // The error occurs again, and is thrown, when the frames are read.
            }
            return survey
        }
    }
}
