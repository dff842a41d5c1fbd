import BINCapture
import BINWire
package import LibC
import ManagementProtocol
import Scheduling
package import ServerFacts

/// The configuration file of a server that runs on this machine, also in a container (MI-18).
struct ConfigurationFile: Sendable {
    struct Reading {
        /// The failure is a phrase after "because".
        let settings: Result<ServerSettings, ServerFailure>
        /// See ``ServerExamination/files``.
        var files: [String: Bool] = [:]
        var nodeTable: NodeTableAddress?
    }

    private let server: Server
    private let arguments: ServerArgumentList
    private let process: Int32?

    init(of server: Server, _ arguments: ServerArgumentList, process: Int32?) {
        self.server = server
        self.arguments = arguments
        self.process = process
    }

    /// - Parameter age: the seconds since the start of the server.
    func read(age: Int32?) async -> Reading {
        guard !arguments.words.isEmpty else {
            return Reading(settings: .failure(ServerFailure("the server does not name its file")))
        }
        // A server elsewhere must not choose the files that are read here.
        var isLocal = true
        if let host = server.client.address.host {
            isLocal = await BlockingWork.run { _ in LocalTraffic.resolve(host)?.isLoopback == true }
            if !isLocal { isLocal = await LocalTraffic.isOwn(host) }
        }
        guard isLocal else { return Reading(settings: .failure(ServerFailure("its file is on another machine"))) }
        return await BlockingWork.run { _ in
            read(started: age.map { Int(CaptureTime.now.secondsSinceEpoch) - Int($0) })
        }
    }

    private func read(started: Int?) -> Reading {
        let folder = processFolder
        let path = arguments.path
        var failure = ServerFailure("")
        var files: [String: Bool] = [:]
        for root in [folder, nil].prefix(folder == nil ? 1 : 2) {
            var latest = 0
            files = [:]
            func load(_ path: String, _ limit: Int) throws(ScriptReader.Unreadable) -> [UInt8] {
                let file = WholeFile(root.map { $0 + (path.hasPrefix("/") ? "/root" : "/cwd/") + path } ?? path)
                if access(file.path, R_OK) != 0, errno == EACCES { files[path] = false }
                let bytes = try file.regularContents(upTo: limit)
                files[path] = true
                latest = max(latest, file.modificationTime ?? 0)
                return bytes
            }
            do {
                let bytes = try load(path, ScriptReader.sizeLimit + 1)
                let contents = ScriptReader.contents(
                    of: bytes, at: path, preprocessor: arguments.preprocessor, files: load)
                var settings = contents.settings
                guard settings.node == server.id || settings.node == nil && (root != nil || settings.obstacle != nil)
                else {
                    return Reading(settings: .failure(ServerFailure("\(path) belongs to another node")))
                }
                settings.release = server.release
                settings.isNewer = started.map { latest > $0 + 1 } ?? false
                return Reading(settings: .success(settings), files: files, nodeTable: contents.nodeTable)
            } catch {
                failure = ServerFailure("\(path) cannot be read: \(error.reason)")
            }
        }
        return Reading(settings: .failure(failure), files: files)
    }

    /// The folder of the server in `/proc`; nil unless the process with its id has its arguments.
    private var processFolder: String? {
        guard let process, let line = try? WholeFile("/proc/\(process)/cmdline").contents(upTo: 1 << 16) else {
            return nil
        }
        return line.split(separator: 0).map { String(decoding: $0, as: UTF8.self) } == arguments.words
            ? "/proc/\(process)" : nil
    }
}

extension WholeFile {
    /// Returns the first bytes of a part of a configuration. A pipe or device is refused, because it could block for ever.
    package func regularContents(upTo limit: Int) throws(ScriptReader.Unreadable) -> [UInt8] {
        guard !isSpecial else { throw ScriptReader.Unreadable("it is not a regular file") }
        do { return try contents(upTo: limit) } catch { throw ScriptReader.Unreadable("\(error)") }
    }
}
