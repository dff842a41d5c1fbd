import BINWeb
import NIOHTTP1
import OpenSIPSBIN

/// Answers `GET /contacts?user=alice` for other programs, but never from a copy that may be stale.
struct RegistrationSite {
    let cluster: Cluster

    @Sendable func respond(_ request: HTTPRequest) async -> HTTPResponse {
        guard request.path == "/contacts" else { return .text(.notFound, "unknown path") }
        guard let user = request.value("user") else { return .text(.badRequest, "the parameter 'user' is missing") }
        do {
            let addresses = try await cluster.contacts(of: user).map(\.uri)
            guard !addresses.isEmpty else { return .text(.notFound, "\(user) is not registered") }
            return .text(.ok, addresses.joined(separator: " "))
        } catch {
            return .text(.serviceUnavailable, "\(error)")
        }
    }
}
