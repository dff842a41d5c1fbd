import ArgumentParser
import Foundation
import FoundationNetworking
import OpenSIPSBIN

/// Posts the registrations of a cluster, and then each change, as JSON to a web address.
@main struct RegistrationWebhook: AsyncParsableCommand {
    @Argument var servers: String
    @Argument var id: Int32
    @Argument var address: String
    @Argument var url: String

    func run() async throws {
        guard let hook = URL(string: url), hook.host != nil else { throw ValidationError("'\(url)' is not a URL") }
        var request = URLRequest(url: hook, timeoutInterval: 10)
        request.httpMethod = "POST"
        request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        try await Cluster.join(servers, as: id, listeningOn: address) { cluster in
            for try await change in cluster.changes(of: .contact) {
                request.httpBody = try JSONEncoder().encode(change)
                // Waiting is safe: it delays no server, and the stream catches up afterwards.
                while let failure = await post(request) {
                    FileHandle.standardError.write(Data("\(url): \(failure); trying again\n".utf8))
                    try await Task.sleep(for: .seconds(2))
                }
            }
        }
    }

    /// Returns the reason if the request fails.
    private func post(_ request: URLRequest) async -> String? {
        do {
            let status = (try await URLSession.shared.data(for: request).1 as? HTTPURLResponse)?.statusCode ?? 0
            return (200..<300).contains(status) ? nil : "status \(status)"
        } catch { return error.localizedDescription }
    }
}
