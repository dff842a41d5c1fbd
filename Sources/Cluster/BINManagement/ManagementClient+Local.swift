import LibC
import ManagementProtocol
import Scheduling

/// The reason why no server of this machine can be asked, with everything that was tried.
package struct NoLocalServer: Error, CustomStringConvertible {
    package let description: String
}

extension ManagementClient {
    /// Finds the server of this machine: as the configuration of `opensips-cli` says, otherwise at the usual FIFOs.
    public static func local(within timeout: Duration = .seconds(5)) async throws -> ManagementClient {
        let home = environmentVariable("HOME").map { ["\($0)/.opensips-cli.cfg"] } ?? []
        let files = home + ["/etc/opensips-cli.cfg", "/etc/opensips/opensips-cli.cfg"]
        let found = await BlockingWork.run { _ in
            files.compactMap { path in
                (try? WholeFile(path).contents(upTo: 1 << 20)).map { (path: path, settings: CLISettings($0)) }
            }.first
        }
        let addresses: [ManagementAddress]
        do {
            addresses = try (found?.settings ?? CLISettings()).addresses()
        } catch {
            throw NoLocalServer(description: "\(found?.path ?? "opensips-cli.cfg"): \(error)")
        }
        var attempts: [String] = []
        for client in addresses.map({ ManagementClient($0) }) {
            do throws(ManagementError) {
                _ = try await client.release(within: timeout)
                return client
            } catch {
                // A server that runs is the one that the user means, even if it cannot be asked.
                guard case .down(let reason) = error else { throw NoLocalServer(description: "\(client): \(error)") }
                attempts.append("\(client) (\(reason))")
            }
        }
        let origin =
            found.map { "as \($0.path) says" } ?? "and no opensips-cli.cfg is readable in ~, /etc or /etc/opensips"
        throw NoLocalServer(
            description: "no server found on this machine: tried \(attempts.joined(separator: " and ")), \(origin)")
    }
}
