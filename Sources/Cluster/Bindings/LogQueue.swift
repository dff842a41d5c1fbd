import BINFormats
import Logging

/// Keeps the latest messages of a cluster until the caller reads them.
struct LogQueue: LogHandler {
    let records = AsyncStream.makeStream(of: JSONValue.self, bufferingPolicy: .bufferingNewest(256))
    var logLevel = Logger.Level.info
    var metadata: Logger.Metadata = [:]

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    var logger: Logger { Logger(label: "opensips-bin") { _ in self } }

    func log(event: LogEvent) {
        let details = metadata.merging(event.metadata ?? [:]) { $1 }.sorted { $0.key < $1.key }
        let members = details.map { (name: $0.key, value: JSONValue.string("\($0.value)")) }
        records.continuation.yield(
            .object([
                ("level", .string(event.level.rawValue)), ("message", .string("\(event.message)")),
                ("details", .object(members)),
            ]))
    }
}
