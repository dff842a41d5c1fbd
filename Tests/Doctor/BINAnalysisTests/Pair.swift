import BINCapture
import BINFormats
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAnalysis

/// Two servers that listen at one floating address. Node 1 has that address and the tag `vip`.
struct Pair {
    struct Host {
        var sockets = ["udp:192.0.2.50:5060"]
        /// The lines `socket=` of its file; nil if that cannot be read.
        var configured: [String]? = []
        var addresses: [String: AddressState] = [:]
        var tags: [String: Bool]
        var links: [Int32: String]
        var isSynced = true
        var hasTable = false
        var holdings = ServerExamination.Holdings(contacts: 0, dialogs: 0)
        var load = WorkerLoad(saturated: [], waitingBytes: 0, messages: 0)
        /// Further lines of its file, by key.
        var values: [String: [String]] = [:]
        var release: Release?
        var pingsPhones: Bool?
        var localBindsOnly: Set<Int32>?
    }

    var hosts: [Int32: Host] = [
        1: Host(addresses: ["192.0.2.50": .announced], tags: ["vip/1": true], links: [2: "Up", 9: "Up"]),
        2: Host(tags: ["vip/1": false], links: [1: "Up", 9: "Up"]),
    ]
    var observer = LiveClusterObserver(
        cluster: 1, node: 0, address: IPEndpoint(.unspecified, port: 0), at: Self.time(0))
    private var second = 0

    private static func time(_ second: Int) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: Int64(1_800_000_000 + second) * 1_000_000_000)
    }

    /// Asks the hosts, and lets ten seconds pass.
    @discardableResult mutating func look(times: Int = 1) -> [Finding] {
        observer.namedGuests = [9]
        for _ in 0..<times {
            for (id, host) in hosts.sorted(by: { $0.key < $1.key }) { ask(id, host) }
            second += 10
        }
        return observer.cluster().findings()
    }

    private mutating func ask(_ id: Int32, _ host: Host) {
        var report = ServerReport(at: Self.time(second))
        report.links = host.links
        report.urls = [
            3 - id: BINEndpoint(host: "192.0.2.\(3 - id)", port: 5555), 9: BINEndpoint(host: "127.0.0.1", port: 5566),
        ]
        report.capabilities = [CapabilityName.contacts: host.isSynced, CapabilityName.dialogs: host.isSynced]
        report.neighbours = host.links[3 - id] == "Up" ? [1: [2], 2: [1]] : [:]
        report.tags = host.tags
        report.release = host.release
        report.hasTable = host.hasTable
        var examination = ServerExamination()
        examination.number = Int32(second + 1)
        examination.sockets = Set(host.sockets)
        examination.holdings = host.holdings
        examination.load = host.load
        (examination.pingsPhones, examination.localBindsOnly) = (host.pingsPhones, host.localBindsOnly)
        if let lines = host.configured {
            var settings = ServerSettings(file: "\(id).cfg")
            for line in lines.isEmpty ? host.sockets : lines { settings.add(line, to: ServerSettings.sockets) }
            for (key, values) in host.values { for value in values { settings.add(value, to: key) } }
            examination.settings = settings
        }
        observer.note(report, of: id)
        observer.note(examination, of: id, at: report.time)
        let machine = host.addresses.merging(["192.0.2.\(id)": .announced]) { own, _ in own }
        let states = machine.compactMap { text, state in IPAddress(text).map { ($0, state) } }
        observer.note(addressesOfMachine: Dictionary(uniqueKeysWithValues: states), for: id)
    }

    mutating func use(_ socket: String, forCalls: Bool, tag: String? = nil) {
        var sockets = observer.cluster().live.recordSockets
        sockets.add(socket, isDialog: forCalls, tag: tag)
        observer.note(sockets)
    }

    var takeovers: [String] {
        let cluster = observer.cluster()
        return cluster.takeovers(in: ClusterPicture(cluster)).map { "\($0.node) \($0.state) \($0.subjects)" }
    }
}

extension [Finding] {
    var names: [String] { map { "\($0.severity) \($0.rule)" } }
}
