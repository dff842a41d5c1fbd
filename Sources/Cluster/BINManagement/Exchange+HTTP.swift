import BINTransport
import BINWeb
import FoundationEssentials
import ManagementProtocol
import NIOHTTP1
import Scheduling

// The transport of `mi_http` (MI-6).

extension Exchange {
    func perform(over web: ManagementAddress.Web) async throws(ManagementError) {
        let limit = turn.isBehindList ? timeout + turn.patience : timeout
        let call = try await BlockingWork.run { (_) throws(ManagementError) in
            var call = try web.call(timeout: limit)
            call.authorization = try web.login().map {
                "Basic " + Data("\($0.user):\($0.password)".utf8).base64EncodedString()
            }
            return call
        }
        let status: HTTPResponseStatus
        do {
            status = try await limit == timeout ? ask(call, at: web.path) : askBehindList(call, at: web.path)
        } catch let error as ManagementError {
            throw error
        } catch HTTPCallError.refused {
            throw .down("connection refused")
        } catch {
            throw Self.explanation(of: error, isEncrypted: web.isEncrypted)
        }
        switch status.code {
        case 200: break
        case 401 where web.user == nil:
            throw .refused("HTTP status 401: a login is needed; write USER:PASSWORD@ before the host")
        case 401: throw .refused("HTTP status 401: the user or the password is wrong")
        case 400, 404: throw .refused("HTTP status \(status.code): the path is wrong, or mi_http is not loaded")
        case 500 where isLong:
            throw .refused(
                "HTTP status \(ManagementError.overflow) exceeds buf_size of httpd; raise it, or use the FIFO")
        default: throw .refused("HTTP status \(status.code)")
        }
    }

    private func ask(_ call: HTTPCall, at path: String) async throws -> HTTPResponseStatus {
        try await call.ask(.POST, path, body: request) { [answer] part in
            try await BlockingWork.run { (_) throws(ManagementError) in try answer.append(part[...]) }
        }
    }

    private func askBehindList(_ call: HTTPCall, at path: String) async throws -> HTTPResponseStatus {
        try await race([
            { try await ask(call, at: path) },
            {
                while !turn.isOver() { try await Task.wait(for: .milliseconds(20)) }
                throw HTTPCallError.timeout
            },
        ])
    }

    private static func explanation(of error: any Error, isEncrypted: Bool) -> ManagementError {
        if error is CancellationError { return .silent("interrupted") }
        if let reason = HTTPCall.handshakeFailure(in: error, trustOption: "?trust=FILE") { return .refused(reason) }
        if let error = error as? HTTPCallError, error != .noAnswer { return .silent("\(error)") }
        return .silent("\(SocketFailure(error))" + (isEncrypted ? "" : "; does the port use https://?"))
    }
}
