import BINAnalysis
import BINCapture
import BINFormats
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import BINWire
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

/// Questions to stand-ins for the management interfaces of servers.
@Suite(.timeLimit(.minutes(10))) struct ServerListTests {
    /// Returns the result of a command of a server, or nil for the usual one.
    private typealias Script = @Sendable (_ method: String) -> JSONValue?

    private let methods = SharedValue<[String]>([])
    private let history = SharedValue(NodeCopies(release: Release(3, 6, 8)))

    private static func usual(_ method: String, on id: Int) -> JSONValue? {
        func cluster(_ name: String, _ items: JSONValue) -> JSONValue {
            ["Clusters": [["cluster_id": 1, name: items]]]
        }
        switch method {
        case "version": return ["Server": "OpenSIPS (3.6.8 (x86_64/linux))"]
        case "which": return ["clusterer_list"]
        case "clusterer_list": return cluster("Nodes", [])
        case "clusterer_list_topology": return cluster("Nodes", [["node_id": .of(id)]])
        case "clusterer_list_cap": return cluster("Capabilities", [["name": "dialog-dlg-repl", "state": "Ok"]])
        case "list_all_profiles": return ["Profiles": []]
        case "ul_dump": return ["Domains": [["name": "location", "AORs": []]]]
        case "dlg_list": return ["Dialogs": [["state": 4, "callid": "c"]]]
        case "dlg_list_ctx": return ["Dialogs": [["state": 4, "callid": "c", "context": ["values": [["a": "b"]]]]]]
        default: return nil
        }
    }

    private func withServers(_ scripts: [Script], body: (ServerSource, SourceNode) async throws -> Void) async throws {
        var (interfaces, tasks) = ([ServerGroup.Interface](), [Task<Void, any Error>]())
        defer { for task in tasks { task.cancel() } }
        for (index, script) in scripts.enumerated() {
            let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0))) { [methods] request in
                let method = (try? JSONParser.parse(request.body))?["method"]?.string ?? ""
                methods.act { $0.append(method) }
                guard let result = script(method) ?? Self.usual(method, on: index + 1) else {
                    return .json(#"{"error":{"code":404}}"#)
                }
                return result == .null
                    ? .text(.internalServerError, "") : .json(JSONValue.object([("result", result)]).text)
            }
            tasks.append(Task { try await listener.run() })
            let address = HostAndPort("127.0.0.1", listener.localAddress.port ?? 0)
            interfaces.append((nil, ManagementClient(address, path: "/mi")))
        }
        let source = ServerSource(try await ServerGroup(interfaces, timeout: busyLimit), cluster: nil)
        let node = try #require(source.namedNodes(for: .dialog).first, "\(source.failures)")
        try await body(source, node)
    }

    private func dialogs(_ part: RecordQuestion.Part, _ source: ServerSource, _ node: SourceNode) async throws
        -> [Dialog]
    {
        let store = try await source.copy(RecordQuestion(.dialog, part), of: node).replica.dialogs
        return store.handles.compactMap(store.dialog)
    }

    // MARK: Dialogs

    @Test func `a question about one call takes one request`() async throws {
        try await withServers([{ _ in nil }]) { source, node in
            methods.act { $0 = [] }
            let found = try await dialogs(.names(["c"]), source, node)
            #expect(found.map { $0.variable("a") } == [[98]])
            #expect(methods.act { $0 } == ["dlg_list_ctx"])
        }
    }

    @Test(
        arguments: [
            ("which", ["clusterer_list", "rtp_relay_list"]), ("version", ["Server": "OpenSIPS (3.4.2 (x86_64/linux))"]),
            ("dlg_list_ctx", .null),
        ] as [(String, JSONValue)])
    func `contexts are left out if they harm the server, or do not fit`(method: String, result: JSONValue) async throws
    {
        try await withServers([{ $0 == method ? result : nil }]) { source, node in
            for part: RecordQuestion.Part in [.names(["c"]), .all] {
                let found = try await dialogs(part, source, node)
                #expect(found.map(\.variables) == [[]])
            }
            #expect(methods.act { $0.contains("dlg_list_ctx") } == (result == .null))
        }
    }

    @Test func `another server tells which branch answered`() async throws {
        let callees = ["a", "b", "c"].map { tag -> JSONValue in ["callee_tag": .string(tag), "callee_contact": "sip:x"]
        }
        let forked: JSONValue = ["Dialogs": [["state": 4, "callid": "c", "CALLEES": .array(callees)]]]
        let copy: JSONValue = ["Dialog": ["state": 4, "callid": "c", "CALLEES": [callees[1]]]]
        try await withServers([{ $0 == "dlg_list_ctx" ? forked : nil }, { $0 == "dlg_list" ? copy : nil }]) {
            source, node in
            for part: RecordQuestion.Part in [.names(["c"]), .all] {
                let found = try await dialogs(part, source, node)
                #expect(found.map(\.toTag) == ["b"])
            }
        }
    }

    private var keeper: LiveCopies.Keeper {
        LiveCopies.Keeper { [history] bytes, header, address in
            history.act { $0.take(bytes, header, from: address, at: .now) }
        } anticipate: { [history] bytes, header, address in
            history.act { $0.anticipate(bytes, header, from: address, at: .now) }
        } data: { [history] in
            history.act { $0.data(at: .now) }
        }
    }

    @Test func `the copies of a console show a change during a later list, and keep it although the list lacks it`()
        async throws
    {
        var producer = try ReplicationProducer(
            for: Release(3, 6, 8), routing: Routing(cluster: 1, source: 2, destination: 1))
        let packet = try producer.insert(Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0))
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let (copies, counts) = (SharedValue<LiveCopies?>(nil), SharedValue<[Int]>([]))
        let count: @Sendable () -> Void = { [history] in
            counts.act { $0 += history.act { $0.data(at: .now) }.nodes.map(\.contacts.count) }
        }
        let script: Script = { method in
            if method == "ul_dump", let copies = copies.act({ $0.take() }) {
                count()
                copies.change(packet.span.bytes, header, of: .contact, by: 2, at: .unspecified)
                count()
            }
            let capabilities: JSONValue = [["name": "usrloc-contact-repl", "state": "Ok"]]
            return method == "clusterer_list_cap"
                ? ["Clusters": [["cluster_id": 1, "Capabilities": capabilities]]] : nil
        }
        try await withServers([script]) { source, _ in
            let doctor = ClusterDoctor(of: 1, in: source, release: nil, keeper: keeper)
            try await doctor.compareData()
            copies.act { $0 = doctor.copies }
            try await doctor.compareData()
        }
        count()
        #expect(counts.act { $0 } == [0, 1, 1])
    }

    @Test func `the copies of a console keep what a later list lacks`() async throws {
        let hasRelay = SharedValue(false)
        try await withServers([{ $0 == "which" && hasRelay.act { $0 } ? ["rtp_relay_list"] : nil }]) { source, _ in
            let doctor = ClusterDoctor(of: 1, in: source, release: nil, keeper: keeper)
            try await doctor.compareData()
            hasRelay.act { $0 = true }
            try await doctor.compareData()
        }
        let rows = history.act { $0.data(at: .now) }.dialogCopies()
        #expect(methods.act { $0.contains("dlg_list") } && rows.map { $0[0].dialog.variable("a") } == [[98]])
    }

    // MARK: Contacts in a database

    /// - Parameter counts: whether each look-up counts as a query.
    private func registrar(accepted: Int, expired: Int = 0, counts: Bool = false, reports: JSONValue? = nil) -> Script {
        { [methods] method in
            let queries = counts ? methods.act { $0.count { $0 == "ul_show_contact" } } : 0
            switch method {
            case "get_statistics":
                return [
                    "usrloc:location-contacts": 0, "usrloc:location-expires": .of(expired),
                    "registrar:accepted_regs": .of(accepted), "sql:sql_total_queries": .of(queries),
                ]
            case "clusterer_list_cap" where reports != nil:
                return ["Clusters": [["cluster_id": 1, "Capabilities": [["name": "usrloc-contact-repl"]]]]]
            case "sr_list_reports": return reports.map { ["Reports": $0] }
            default: return nil
            }
        }
    }

    @Test func `an empty list counts only if the server keeps contacts in memory`() async throws {
        let cases = [
            (registrar(accepted: 0), true), (registrar(accepted: 2, expired: 1), true),
            (registrar(accepted: 2, reports: [["Log": "synced"]]), true), (registrar(accepted: 2), false),
            (registrar(accepted: 0, counts: true), false), (registrar(accepted: 2, reports: []), false),
        ]
        for (index, (script, isEmpty)) in cases.enumerated() {
            try await withServers([script]) { source, node in
                do {
                    _ = try await source.copy(RecordQuestion(.contact), of: node)
                    #expect(isEmpty, "case \(index)")
                } catch {
                    #expect(!isEmpty && "\(error)".contains("only in a database"), "case \(index): \(error)")
                }
            }
        }
    }

    @Test func `a follower of a server with contacts in a database is stale with the cause`() async throws {
        try await withServers([registrar(accepted: 2)]) { source, _ in
            let (follower, reasons) = (LiveFollower(Follower(release: nil, seed: 1)), Reasons())
            follower.act { $0.follow([.contact]) }
            follower.attach(to: source)
            source.add(reasons)
            async let _ = source.run { await follower.recover(from: source) }
            #expect(await happens { reasons.all.act { $0.contains { $0.contains("only in a database") } } })
            #expect(follower.act { $0.gap(in: [.contact]) } != nil)
        }
    }

    private final class Reasons: SourceObserver {
        let all = SharedValue<Set<String>>([])
        var interests: Interests { [.gaps] }

        func note(_ event: SourceEvent) {
            if case .gap(let gap, [.contact]) = event { all.act { _ = $0.insert(gap.reason) } }
        }
    }
}
