import BINCapture
import BINFormats
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import ServerFacts

extension FuzzProperty {
    /// An answer of a server reads the same in any parts, and no text about a server traps or reveals a password.
    static let management = FuzzProperty(
        "management", largestInput: 2000, inputs: JSONInputs(examples: managementExamples.map { Array($0.utf8) })
    ) { input throws(Violation) in
        let bytes = input.array
        let whole = answer(in: [bytes])
        try require(whole == answer(in: bytes.map { [$0] }), "single bytes read as something else")
        for value in whole ?? [] {
            for contact in Contact.listed(in: value, table: "location", at: 1 << 31) {
                try require((-1...1000).contains(contact.q), "q is \(contact.q)")
            }
            _ = (
                Dialog(listed: value, names: DialogNames(flags: ["A"]))?.unlistedFields, StorageSigns(value),
                PipeRecord(listed: value, at: ReplicaTime(milliseconds: 0)),
                Release(version: value),
                ServerStatistics(value).contacts
            )
            var (reading, examination) = (ListReading(), ServerExamination())
            for list in SharedData.all.flatMap(\.lists) { reading.add(value, of: list) }
            examination.note(reports: value)
            _ = (reading.folded, ServerArgumentList(value).path, ServerExamination.Memory(statistics: value))
            _ = WorkerLoad(statistics: value, of: ServerProcesses(value))
            _ = ClusterListing.clusters(nodes: value, topology: value, capabilities: value, tags: value)
        }
        var search = CallSearch(callID: "c", pageSize: 4)
        for value in whole ?? [] {
            guard case .read(let page) = search.take(Array(repeating: value, count: 4), total: bytes.count) else {
                break
            }
            try require(page.lowerBound >= 0, "a page begins before the list")
        }
        let listed = ListedValue.text(of: bytes)
        try require(ListedValue.text(of: ListedValue.value(of: listed)) == listed, "a variable reads as another text")
        _ = ListedValue.value(of: bytes)
        let text = String(decoding: bytes, as: UTF8.self)
        _ = (try? CLISettings(bytes).addresses(), try? ManagementAddress(parsing: text), SocketTable(bytes))
        let address = try? ManagementAddress(parsing: "http://user:\(text)@host:1/mi")
        try require(
            address?.description ?? "http://host:1/mi" == "http://host:1/mi", "the password changes the address")
    }

    private static func answer(in parts: [[UInt8]]) -> [JSONValue]? {
        var reader = AnswerReader(list: "AORs")
        return try? parts.flatMap { try reader.read($0).map(\.value) } + [reader.finish()]
    }

    private static let managementExamples = [
        #"{"name":"t","AORs":[{"AOR":"a\"]","Contacts":[{"ContactID":"1","Expires":9,"Q":"0.5","Cflags":"A B","Cseq":1}]}]}"#,
        #"{"Clusters":[{"cluster_id":1,"Nodes":[{"node_id":2,"url":"bin:h:1","link_state":"Up","Neighbours":[1]}]}]}"#,
        #"{"db_id":"9274471829641","state":4,"callid":"c","CALLEES":[{"callee_contact":"sip:b"}],"id":"p","limit":5}"#,
        #"{"state":4,"user_flags":"A B","context":{"values":[{"a":"\\x00\\n"},{"n":1}],"profiles":[{"p":"v"}]}}"#,
        #"{"state":3,"caller_sent_sdp":"o=a 1","CALLEES":[{"callee_tag":"a","callee_sdp":"o=a 1"},{"callee_sdp":"o="}]}"#,
        #"{"Contacts":[{"KV-Store":"{\"_st\":\"vip\"}"}],"registrar:accepted_regs":1,"sql:sql_total_queries":9}"#,
        #"{"Server":"OpenSIPS (3.6.8 (x86_64/linux))","usrloc:location-contacts":2147483647}"#,
        #"{"Processes":[{"ID":5,"Type":"SIP receiver udp:[::1]:5060"}],"core:rcv_requests":1,"load:load-proc-5":100}"#,
        #"[{"Tag":"vip","Cluster":1,"State":"active"}]"#,
        "[default]\ncommunication_type: datagram\ndatagram_port = 80\n",
        "https://u:p%40@[::1]:1/mi?trust=a&password-file=b", "fifo:/a?reply-dir=/b",
        " 0: 0100000A:8F01 0200000A:15B3 01 00000100:00000000 01:00000C00 00000007 0\n",
    ]
}
