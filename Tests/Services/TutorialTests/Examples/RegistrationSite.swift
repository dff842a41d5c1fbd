import BINMessages
import BINNode
import BINReplica
import BINWeb
import NIOHTTP1

/// Answers `GET /contacts?user=alice` for other programs, and `/nodes`, `/metrics` and `/healthz` like `ClusterSite`.
struct RegistrationSite {
    let replica: LiveReplica
    let cluster: ClusterSite

    @Sendable func respond(_ request: HTTPRequest) async -> HTTPResponse {
        guard request.path == "/contacts" else { return await cluster.respond(request) }
        guard let user = request.value("user") else { return .text(.badRequest, "the parameter 'user' is missing") }
        let contacts = replica.snapshot().contacts
        guard let record = contacts.addressOfRecord(user) else { return .text(.notFound, "\(user) is not registered") }
        let addresses = contacts.contacts(of: record).compactMap { contacts.copy(of: $0)?.uri }
        return .text(.ok, addresses.joined(separator: " "))
    }
}
