import BINFormats
import BINManagement
import BINProvisioning
import LibC
import ManagementProtocol

/// The access of the packaged service to its server. The set-up runs as root, so its own success proves nothing.
///
/// The modes of the files tell which rights to grant. Only the running agent tells whether they are enough.
struct ServiceAccess {
    static let unitFile = "/etc/systemd/system/opensips-bin.service.d/server.conf"
    /// An agent that cannot ask its server needs two timeouts to find that out.
    private static let patience = Duration.seconds(30)

    let rights: ServiceRights
    private let hasConfiguration: Bool

    /// - Parameter files: the paths of the server's configuration.
    init(to client: ManagementClient, files: [String]) {
        func real(_ path: String) -> String? {
            guard let result = realpath(path, nil) else { return nil }
            defer { free(result) }
            return String(cString: result)
        }
        var needs = [client.replyFolder].compactMap { $0.flatMap(real).map(ServiceRights.Need.replies) }
        switch client.address {
        case .fifo(let path, _), .unix(let path):
            needs += [real(path)].compactMap { $0.map(ServiceRights.Need.requests) }
        case .udp, .http: break
        }
        // A link has other folders above it than its target.
        let paths = Set(files.filter { $0.hasPrefix("/") }.flatMap { path in real(path).map { [path, $0] } ?? [] })
        hasConfiguration = !paths.isEmpty
        rights = ServiceRights(needs + paths.sorted().map { .configuration($0) }) { path in
            var status = stat()
            guard stat(path, &status) == 0 else { return nil }
            let group = status.st_gid == 0 ? nil : getgrgid(status.st_gid)?.pointee.gr_name.map { String(cString: $0) }
            return .init(mode: UInt32(status.st_mode), group: group)
        }
    }

    /// What the agent reports about its server.
    private enum Report {
        case works
        case lacksServer(String)
        case lacksSettings(String)
        /// It has not examined its server yet.
        case pending
    }

    private func report() async -> Report {
        let view: JSONValue
        do {
            view = try await AgentState(from: AgentArguments.usual(file: Installation.configuration).client().call).view
        } catch {
            return .lacksServer("\(error)")
        }
        func step(_ name: String) -> JSONValue? { view["steps"]?.array?.first { $0["name"]?.string == name } }
        guard view["node"]?.int32 != nil, step("server")?["active"] == .bool(true) else {
            return .lacksServer(step("server")?["state"]?.string ?? "it has not found the server")
        }
        guard let settings = step("settings") else { return hasConfiguration ? .pending : .works }
        return settings["active"] == .bool(true) ? .works : .lacksSettings(settings["state"]?.string ?? "")
    }

    /// Whether a running agent has all that it needs, for example by the operator's own settings.
    var isGranted: Bool {
        get async { if case .works = await report() { true } else { false } }
    }

    /// Waits until the agent has asked its server, and throws an error if it cannot.
    /// - Returns: a paragraph if the agent cannot read the configuration of the server.
    func prove() async throws -> String? {
        let end = ContinuousClock.now + Self.patience
        func remedy(otherwise: String) -> String {
            rights.remedies.isEmpty ? otherwise : rights.remedies.joined(separator: " ")
        }
        while true {
            switch await report() {
            case .works: return nil
            case .lacksSettings(let state):
                return "The settings of the server are \(state). "
                    + remedy(
                        otherwise:
                            "The service sees no home folder, so move the file, or run 'systemctl edit opensips-bin'.")
            case .pending where .now > end: return "The agent has not read the settings of its server yet."
            case .lacksServer(let cause) where .now > end:
                throw CommandFailure(
                    "the service runs, but cannot ask its server: \(cause). "
                        + remedy(
                            otherwise:
                                "It sees neither the home folders nor /var/tmp, and may need 'mi' in \(Installation.configuration)."
                        )
                        + " Then run this command again")
            case .pending, .lacksServer: try await Task.sleep(for: .milliseconds(500))
            }
        }
    }
}
