import BINFormats
import Foundation
package import Synchronization

/// The FIFO of one of the servers 1 to 3 in cluster 50. Its folder is also a home with a file for `opensips-cli`.
package final class StandInServer: Sendable {
    package let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    package let methods = Mutex<[String]>([])
    /// Whether the latest answer could be written to its end.
    package let wasRead = Mutex<Bool?>(nil)
    /// While this is true, the server holds back its list of contacts.
    package let isBusy = Atomic(false)
    /// The number of requests for `waiting_udp`, each of which takes long.
    package let byteCounts = Atomic(0)
    private let sockets: [String]
    private let id: Int
    private let users: [String]
    private let isSplit: Bool
    private let release: String
    private let descriptor: CInt

    package var fifo: String { "\(folder)/fifo" }

    /// The source address of all contacts.
    private let received: String?
    /// The Call-IDs of the answered calls; nil if the server shares none.
    private let calls: [String]?

    package init(
        _ id: Int = 1, users: [String] = ["alice@x", "bob@x"], isSplit: Bool = false, release: String = "4.0.1",
        sockets: [String] = [], received: String? = nil, calls: [String]? = nil
    ) throws {
        (self.sockets, self.received, self.calls) = (sockets, received, calls)
        (self.id, self.users, self.isSplit, self.release) = (id, users, isSplit, release)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try "[default]\nfifo_file: \(folder)/fifo\n".write(
            toFile: "\(folder)/.opensips-cli.cfg", atomically: true, encoding: .utf8)
        guard mkfifo("\(folder)/fifo", 0o600) == 0 else { throw CocoaError(.fileWriteUnknown) }
        descriptor = open("\(folder)/fifo", O_RDWR | O_CLOEXEC)
        signal(SIGPIPE, SIG_IGN)
        Thread.detachNewThread { self.serve() }
    }

    package func stop() {
        write(descriptor, "!", 1)
        try? FileManager.default.removeItem(atPath: folder)
    }

    private func serve() {
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: 4096)
        while case let count = read(descriptor, &bytes, 4096), count > 0, bytes[count - 1] != UInt8(ascii: "!") {
            for request in String(decoding: bytes[..<count], as: UTF8.self).split(separator: ":opensips_bin_") {
                let parts = request.split(separator: ":", maxSplits: 1)
                let reply = open("\(folder)/opensips_bin_\(parts[0])", O_WRONLY | O_NONBLOCK | O_CLOEXEC)
                guard reply >= 0 else { continue }
                _ = fcntl(reply, F_SETFL, 0)
                wasRead.withLock { $0 = nil }
                let text = answer(Array(parts[1].utf8))
                let result: Void? = try? FileHandle(fileDescriptor: reply).write(contentsOf: Data(text.utf8))
                wasRead.withLock { $0 = result != nil }
                close(reply)
            }
        }
    }

    /// Answers a request. Apart from `version`, only the names of 4.0 are known.
    package func answer(_ bytes: [UInt8]) -> String {
        let request = (try? JSONParser.parse(bytes)) ?? .null
        let method = request["method"]?.string ?? ""
        methods.withLock { $0.append(method) }
        let id = request["id"] ?? .null
        let code: JSONValue = method == "usrloc:show_contact" ? 404 : -32601
        let answer: JSONValue =
            (workers(for: method, request["params"]?.text ?? "")
            ?? result(of: method, aor: request["params"]?["aor"]?.string)).map { ["result": $0, "id": id] }
            ?? ["error": ["code": code], "id": id]
        return answer.text
    }

    /// Answers the requests about SIP workers, if the server has sockets.
    private func workers(for method: String, _ parameters: String) -> JSONValue? {
        switch method {
        case _ where sockets.isEmpty: return nil
        case "core:which": return ["core:ps", "statistics:get", "clusterer:list"]
        case "core:ps": return ["Processes": .array(sockets.map { ["ID": 1, "Type": .string("SIP receiver \($0)")] })]
        case "statistics:get" where parameters.contains("waiting_udp"):
            byteCounts.add(1, ordering: .relaxed)
            usleep(300_000)
            return ["net:waiting_udp": 7]
        case "statistics:get" where parameters.contains("rcv_requests"): return ["core:rcv_requests": 1]
        default: return nil
        }
    }

    private func result(of method: String, aor: String?) -> JSONValue? {
        let peers = [1, 2, 3].filter { $0 != id }
        func cluster(_ name: String, _ items: [JSONValue]) -> JSONValue {
            ["Clusters": [["cluster_id": 50, name: .array(items)]]]
        }
        func record(_ user: String) -> JSONValue {
            let contact: JSONValue = [
                "Contact": "sip:\(user)", "Callid": "c", "Cseq": 1, "Expires": "permanent", "Flags": .of(id % 2),
                "Received": received.map { .string($0) } ?? .null,
            ]
            return ["AOR": .string(user), "Contacts": [contact]]
        }
        switch method {
        case "version", "core:version": return ["Server": .string("OpenSIPS (\(release) (x86_64/linux))")]
        case "clusterer:list":
            let state: JSONValue = isSplit ? "Down" : "Up"
            return cluster(
                "Nodes", peers.map { ["node_id": .of($0), "url": "bins:127.0.0.\($0):1", "link_state": state] })
        case "clusterer:list_topology":
            return cluster(
                "Nodes",
                ([id] + peers).map { node in
                    [
                        "node_id": .of(node),
                        "Neighbours": .array([1, 2, 3].filter { $0 != node && !isSplit }.map { .of($0) }),
                    ]
                })
        case "clusterer:list_cap":
            let names = ["usrloc-contact-repl"] + (calls == nil ? [] : ["dialog-dlg-repl"])
            return cluster("Capabilities", names.map { ["name": .string($0), "state": "Ok"] })
        case "dialog:list", "dialog:list_ctx":
            let dialogs = calls?.map { call -> JSONValue in
                [
                    "ID": "1", "state": 4, "callid": .string(call), "from_uri": "sip:a@x", "to_uri": "sip:b@x",
                    "timestart": 1_800_000_000, "timeout": 2_000_000_000, "caller": ["tag": "a"],
                    "CALLEES": [["tag": "b"]],
                ]
            }
            return dialogs.map { ["Dialogs": .array($0)] }
        case "clusterer:list_shtags":
            return [["Tag": "vip", "Cluster": 50, "State": id == 2 || isSplit ? "active" : "backup"]]
        case "statistics:get":
            return ["usrloc:location-contacts": .of(users.count)]
        case "usrloc:dump":
            while isBusy.load(ordering: .relaxed) { usleep(10_000) }
            return ["Domains": [["name": "location", "AORs": .array(users.map(record))]]]
        case "usrloc:show_contact": return users.first { $0 == aor }.map(record)
        default: return nil
        }
    }
}
