import ArgumentParser
import BINToolkit
import Foundation
import ServiceLifecycle
import UnixSignals

struct Tariff: Codable, TableRow {
    static let capability = "acme-tariffs"
    /// The prefix of the called numbers.
    let id: String
    /// The price of a minute.
    var price: Decimal
}

@main
struct Rating: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "A rating service: one process has the tariffs, and any number of followers price calls with them.",
        subcommands: [Serve.self, Rate.self])
}

/// Reloads the file each second. Followers receive the changed rows of each reload as one batch.
struct Serve: AsyncParsableCommand {
    @Argument(help: "A JSON file such as [{\"id\": \"49\", \"price\": 0.02}].") var file: String
    @Argument(help: "The address for followers, such as tcp:127.0.0.1:5600.") var address: String

    private struct Reloading: Service {
        let table: ReplicatedTable<Tariff>
        let load: @Sendable () throws -> [Tariff]

        func run() async {
            await cancelWhenGracefulShutdown {
                while (try? await Task.sleep(for: .seconds(1))) != nil {
                    // While the file is damaged, its last version stays in use.
                    do { try table.replaceAll(with: load()) } catch { say("cannot reload the tariffs: \(error)") }
                }
            }
        }
    }

    func run() async throws {
        let load: @Sendable () throws -> [Tariff] = { [file] in
            try JSONDecoder().decode([Tariff].self, from: Data(contentsOf: URL(filePath: file)))
        }
        let table = try await ReplicatedTable(load(), on: address)
        say("\(table.endpoint)")
        // Services stop in reverse order, so the table still sends the last reload.
        try await runServices([table, Reloading(table: table, load: load)])
    }
}

/// Prints the price of some numbers, and again whenever the tariffs change.
struct Rate: AsyncParsableCommand {
    @Argument(help: "The address of the tariffs.") var address: String
    @Argument(help: "Called numbers.") var numbers: [String]

    private struct Pricing: Service {
        let tariffs: TableCopy<Tariff>
        let numbers: [String]

        func run() async throws {
            try await cancelWhenGracefulShutdown {
                for await batch in tariffs.changes().batches {
                    if case .stale(let reason) = batch.last { say("stale: \(reason)") } else { try printPrices() }
                }
            }
        }

        private func printPrices() throws {
            for number in numbers {
                // The longest prefix decides.
                let prefixes = number.indices.reversed().map { String(number[...$0]) }
                let tariff = try prefixes.compactMap { try tariffs[$0] }.first
                say("\(number) costs \(tariff.map { "\($0.price)" } ?? "an unknown price")")
            }
        }
    }

    func run() async throws {
        let tariffs = try TableCopy<Tariff>(of: address)
        try await runServices([tariffs, Pricing(tariffs: tariffs, numbers: numbers)])
    }
}

func runServices(_ services: [any Service]) async throws {
    let logger = Logger(label: "rating")
    try await ServiceGroup(services: services, gracefulShutdownSignals: [.sigint, .sigterm], logger: logger).run()
}

/// Prints a line at once, also into a pipe.
func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }
