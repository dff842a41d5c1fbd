package import BINFormats
package import ServerFacts

/// What a server tells about the causes of trouble, and about its data other than phones and calls.
package struct ServerExamination: Equatable, Sendable {
    /// The shared memory, in bytes.
    package struct Memory: Equatable, Sendable {
        package let total: Int64
        package let free: Int64

        package var isScarce: Bool { free < total / 20 }

        package init?(total: Int64?, free: Int64?) {
            guard let total, let free, (1..<1 << 50).contains(total), (0...total).contains(free) else { return nil }
            (self.total, self.free) = (total, free)
        }

        package init?(statistics result: JSONValue?) {
            self.init(total: result?["shmem:total_size"]?.integer, free: result?["shmem:free_size"]?.integer)
        }
    }

    /// The numbers of records, by the statistics of the server.
    package struct Holdings: Equatable, Sendable {
        package let contacts: Int32
        package let dialogs: Int32

        package init(contacts: Int32, dialogs: Int32) {
            self.contacts = max(contacts, 0)
            self.dialogs = max(dialogs, 0)
        }
    }

    /// A number that differs from that of the previous examination.
    package var number: Int32 = 0
    package var memory: Memory?
    package var holdings: Holdings?
    package var load: WorkerLoad?
    /// The sockets at which the server takes SIP in datagrams, such as `udp:192.0.2.1:5060`.
    package var sockets: Set<String> = []
    /// Whether the management interface is on the machine that has asked it. Agents do not pass this on.
    package var isLocal = false
    /// The seconds since the start of the server.
    package var age: Int32?
    /// The latest report about the sync of each capability; empty if the server has never asked for one (MI-17).
    package var syncReports: [String: String] = [:]
    /// The remote ends of the BIN connections, as `ADDRESS:PORT`; nil if the server was not asked.
    package var connections: Set<String>?
    /// The remote ends of its SIP connections, in the same form; nil if the server was not asked. Agents do not pass this on.
    package var sipConnections: Set<String>?
    /// Whether `nh_enable_ping` lets it ping phones; nil if it has no pings, or was not asked.
    package var pingsPhones: Bool?
    /// The versions of IP, 4 or 6, for which its host lacks `ip_nonlocal_bind`; nil if the host is unknown.
    package var localBindsOnly: Set<Int32>?
    /// The modules of ``SharedData`` that are known not to be loaded.
    package var absentModules: Set<String> = []
    /// The lists, by name.
    package var lists: [String: ListReading] = [:]
    /// For each active tag such as `vip/1`, its trunks that are not registered, as a phrase.
    package var unregisteredTrunks: [String: String] = [:]
    package var settings: ServerSettings?
    /// Why the settings are unknown, as a phrase after "because".
    package var settingsObstacle = "its configuration file is unknown"

    /// The files of the configuration, and whether this user may read each. Agents do not pass this on.
    package var files: [String: Bool] = [:]
    /// The id of the server's first process. Agents do not pass this on.
    package var process: Int32?

    package init() {}

    /// Reads the result of `sr_list_reports` for the group `clusterer`.
    package mutating func note(reports result: JSONValue?) {
        for item in (result?.array ?? []).prefix(256) where item.text(of: "Name").hasPrefix("cap:") {
            let latest = item["Reports"]?.array?.last?.text(of: "Log") ?? ""
            syncReports[String(item.text(of: "Name").dropFirst(4))] = String(latest.prefix(200))
        }
    }
}
