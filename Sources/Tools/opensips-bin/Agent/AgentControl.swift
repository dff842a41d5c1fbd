import BINAgent
import BINFormats
import BINManagement
import BINProvisioning
import BINWeb
import BINWire
import LibC
import NIOHTTP1

/// Gives orders to the agent of this machine, through its control socket.
struct AgentControl {
    private let socket: ControlSocket

    /// Returns nil if no agent runs.
    /// - Parameter arguments: name the agent, if it has no runtime folder.
    init?(_ arguments: AgentArguments) async throws {
        let folder = Installation.agentRuntimeFolder
        if arguments.http == nil, WholeFile(folder).exists, access(folder, X_OK) != 0 {
            throw CommandFailure("run this with sudo")
        }
        let stated = arguments.http ?? (try? arguments.settings())?.agent.http
        let usual = [ControlSocket(in: folder), ControlSocket(of: stated ?? AgentSettings.defaultHTTP)]
        if let socket = try await Self.agents(among: arguments.http == nil ? usual : Array(usual.dropFirst())).first {
            self.socket = socket
            return
        }
        // An agent that was started by hand may have any address.
        let others =
            stated == nil ? try await Self.agents(among: ControlSocket.addresses().map(ControlSocket.init(of:))) : []
        guard others.count < 2 else { throw CommandFailure("several agents run; name one with --http") }
        guard let socket = others.first else { return nil }
        self.socket = socket
    }

    private static func agents(among sockets: [ControlSocket]) async throws -> [ControlSocket] {
        try await sockets.concurrentMap { socket -> ControlSocket? in
            do {
                // Other services do not know this path, and agents take it only with POST.
                let answer = try await HTTPCall(at: socket).ask(.GET, AgentRoute.unlink.target())
                return answer.status == .methodNotAllowed ? socket : nil
            } catch {
                return error as? HTTPCallError == .timeout ? socket : nil
            }
        }.compactMap(\.self)
    }

    /// Lets the agent read its files again, and returns its sentence.
    func reload() async throws -> String {
        // The packaged service cannot read these files. Any user can listen at an abstract name, so only a folder gets them.
        guard socket.isFile else { return try await give(.reload, [:]) }
        let files = try Installation.credentials(in: Installation.folder)
        return try await give(.reload, ["credentials": .object(files.map { ($0, .of(bytes: $1)) })])
    }

    /// Prepares the agent for the stop of its server, and returns its sentence.
    func unlink() async throws -> String { try await give(.unlink, [:]) }

    private func give(_ order: AgentRoute, _ body: JSONValue) async throws -> String {
        let answer: (status: HTTPResponseStatus, body: [UInt8])
        do {
            answer = try await HTTPCall(at: socket, timeout: .seconds(20))
                .ask(order.method, order.target(), body: Array(body.text.utf8))
        } catch {
            throw CommandFailure("the agent does not answer at \(socket): \(error)")
        }
        let sentence = String(wire: Array(answer.body.dropLast())).printable
        guard answer.status == .ok else { throw CommandFailure(sentence) }
        return sentence
    }
}
