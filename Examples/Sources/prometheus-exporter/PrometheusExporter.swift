import ArgumentParser
import Hummingbird
import OpenSIPSBIN

/// Serves the counts of dialog profiles and rate-limit pipes to Prometheus. A scrape fails while they are stale.
@main struct PrometheusExporter: AsyncParsableCommand {
    @Argument var servers: String
    @Argument var id: Int32
    @Argument var address: String
    @Argument var httpPort: UInt16

    func run() async throws {
        try await Cluster.join(servers, as: id, listeningOn: address) { cluster in
            let router = Router()
            router.get("metrics") { _, _ -> String in
                var page = ""
                for case .profile(let count) in try await cluster.records(of: .profile) {
                    let labels = "profile=\(quoted(count.profile)),value=\(quoted(count.value ?? ""))"
                    page += "opensips_profile_dialogs{\(labels)} \(count.total)\n"
                }
                for case .pipe(let pipe) in try await cluster.records(of: .pipe) {
                    page += "opensips_pipe_count{pipe=\(quoted(pipe.name))} \(pipe.total)\n"
                }
                return page
            }
            let settings = ApplicationConfiguration(address: .hostname("127.0.0.1", port: Int(httpPort)))
            try await Application(router: router, configuration: settings).runService()
        }
    }

    private func quoted(_ text: String) -> String {
        let escapes: [Unicode.Scalar: String] = ["\\": #"\\"#, "\"": #"\""#, "\n": #"\n"#]
        return "\"" + text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
    }
}
