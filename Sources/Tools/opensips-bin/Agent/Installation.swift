import BINFormats
import BINProvisioning
import LibC

/// The places that the package and its systemd units give to the services.
enum Installation {
    static let folder = "/etc/opensips-bin"
    static let configuration = ProvisioningFile.packaged
    static let stateFolder = "/var/lib/opensips-bin"
    static let (keys, token, readToken, settings) = ("gossip.keys", "token", "read-token", "config.yaml")

    /// The folder that exists while the service runs; nil unless systemd or the operator names one.
    static var ownRuntimeFolder: String? { environmentVariable("RUNTIME_DIRECTORY") }

    /// The same for a command that looks for the agent.
    static var agentRuntimeFolder: String { ownRuntimeFolder ?? "/run/opensips-bin" }

    /// Returns the token of an agent that has none from its operator. It is made at the first start.
    /// - Parameter folder: the agent's own folder; nil to use one among the user's states.
    static func madeToken(in folder: String?, port: Int) throws -> (value: String, path: String) {
        let states = environmentVariable("XDG_STATE_HOME") ?? environmentVariable("HOME").map { "\($0)/.local/state" }
        let file = WholeFile("\(folder ?? "\(states ?? "/var/lib")/opensips-bin")/agent-\(port).token")
        if let former = try? ownToken(in: file.path) { return (former, file.path) }
        let value = newSecret(bytes: 16)
        file.createFolders()
        do {
            try file.remove()
            try file.replace(with: Array("\(value)\n".utf8), mode: 0o600)
        } catch {
            throw CommandFailure("cannot write \(file.path): \(error)")
        }
        return (value, file.path)
    }

    /// Returns whether a process belongs to `opensips.service`, whose stop the unit of the hook precedes.
    static func hasService(_ process: Int32) -> Bool {
        // A service may not see the processes of others in /proc, but it can read their groups.
        ["", "/unified", "/systemd"].contains { hierarchy in
            let file = WholeFile("/sys/fs/cgroup\(hierarchy)/system.slice/opensips.service/cgroup.procs")
            let lines = (try? file.contents(upTo: 1 << 20))?.split(separator: UInt8(ascii: "\n")) ?? []
            return lines.contains { $0.elementsEqual("\(process)".utf8) }
        }
    }

    /// Returns whether systemd runs `agent unlink` before a process stops.
    @Sendable static func hasStopHook(_ process: Int32) -> Bool {
        // systemd keeps this link while a unit is active. The link leads to no file.
        var status = stat()
        return lstat("/run/systemd/units/invocation:opensips-bin.unlink.service", &status) == 0 && hasService(process)
    }

    /// The keys and the tokens in the environment, by the names of their files.
    static var credentialVariables: [String: [UInt8]] {
        [keys: "GOSSIP_KEYS", token: "TOKEN", readToken: "READ_TOKEN"].compactMapValues { name in
            ClusterFile.environment(name).flatMap { $0.isEmpty ? nil : Array($0.utf8) }
        }
    }

    /// Returns the keys, the tokens and the settings in a folder, by name. A blank file counts as missing, because the unit passes one instead.
    static func credentials(in folder: String) throws -> [String: [UInt8]] {
        var found: [String: [UInt8]] = [:]
        for name in [keys, token, readToken, settings] {
            do throws(SystemError) {
                let bytes = try WholeFile("\(folder)/\(name)").contents(upTo: 1 << 20)
                if bytes.count > 1 { found[name] = bytes }
            } catch {
                guard error.code == ENOENT else {
                    throw CommandFailure(
                        "cannot read \(folder)/\(name): \(error)" + (error.code == EACCES ? "; run this with sudo" : "")
                    )
                }
            }
        }
        return found
    }
}

extension RunRecord {
    private static func file(in folder: String) -> WholeFile { WholeFile("\(folder)/running.json") }

    /// Returns a record with the arguments of this process after the name of its command, such as `agent run`.
    static var ofThisProcess: RunRecord {
        let words = CommandLine.arguments.filter { $0 != "--utc" }.dropFirst(2)
        return RunRecord(arguments: Array(words.dropFirst(words.first == "run" ? 1 : 0)))
    }

    /// The record of the service that has just ended; nil without a usable one.
    static var saved: RunRecord? { Installation.ownRuntimeFolder.flatMap(record) }

    /// The record of the packaged agent, for root.
    static var ofService: RunRecord? { record(in: Installation.agentRuntimeFolder) }

    private static func record(in folder: String) -> RunRecord? {
        (try? file(in: folder).contents(upTo: 64 << 20)).flatMap { RunRecord(bytes: $0) }
    }

    func write() throws {
        guard let file = Installation.ownRuntimeFolder.map(Self.file) else { return }
        do { try file.replace(with: bytes, mode: 0o600) } catch {
            throw CommandFailure("cannot write \(file.path): \(error)")
        }
    }

    func save() {
        do { try write() } catch { Terminal.complain("warning: fencing will need valid files: \(error)") }
    }
}
