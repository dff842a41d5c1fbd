import BINFormats
import BINTransport
import OpenSIPSBIN

// The options of the functions in opensips-bin.h.

extension Cluster.Options {
    static let names = [
        "cluster", "release", "timeout", "skips_down_servers", "tables", "matches_call_id", "bind_address",
        "sip_address", "queue_limit", "certificate", "key", "trust", "log", "allow_dialog_sync",
    ]

    /// - Parameters:
    ///   - log: gets the messages if the option `log` is set.
    ///   - others: the options that the caller reads.
    init(json: [UInt8]?, log: LogQueue? = nil, besides others: [String] = []) throws {
        let settings = try Settings(json, known: Self.names + others)
        self.init(cluster: try settings.number("cluster") ?? 1, release: try settings.release)
        timeout =
            try settings.value("timeout", "0 to 1000000 seconds") {
                Double($0.text).flatMap { (0...1e6).contains($0) ? .seconds($0) : nil }
            } ?? timeout
        (skipsDownServers, matchesCallID) = (
            try settings.flag("skips_down_servers"), try settings.flag("matches_call_id")
        )
        allowsDialogSync = try settings.flag("allow_dialog_sync")
        if try settings.flag("log") { logger = log?.logger }
        tables = try settings.texts("tables") ?? tables
        sipAddress = try settings.text("sip_address")
        bindAddress = try settings.text("bind_address")
        queueLimit = try (settings.number("queue_limit") as UInt32?).map { Int($0) } ?? queueLimit
        let files = [try settings.text("certificate"), try settings.text("key"), try settings.text("trust")]
        guard files.contains(where: { $0 != nil }) else { return }
        #if TLS
            let pem = files.map { $0.map(TLSOptions.PEM.file) }
            tls = TLSOptions(certificateChain: pem[0], privateKey: pem[1], trustRoots: pem[2], verification: .chain)
        #else
            throw Failure(.invalid, "this library has no TLS, because it was built with an empty TRAITS")
        #endif
    }
}

extension ClusterChanges {
    static let selectionNames = ["aors", "call_ids"]

    func only(_ settings: Settings) throws -> ClusterChanges {
        only(aors: try settings.texts("aors"), callIDs: try settings.texts("call_ids"))
    }
}
