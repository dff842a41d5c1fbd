import ServerFacts
import Testing

@Suite struct NodeTableAddressTests {
    private func contents(_ lines: String) -> (settings: ServerSettings, nodeTable: NodeTableAddress?) {
        let text = lines + "\nsocket=udp:10.0.0.1:5060\nroute { exit; }\n"
        return ScriptReader.contents(of: Array(text.utf8), at: "a.cfg", preprocessor: .unknown) { _, _ in [] }
    }

    @Test func `the login reaches the address, and not the settings`() throws {
        let url = "postgres://sip:p4ss/w:d@db.test:5433/opensips"
        let (settings, table) = contents("db_default_url=\"\(url)\"\nloadmodule \"clusterer.so\"")
        guard case .postgres(let login)? = table?.database else { throw CancellationError() }
        #expect(login.user == "sip" && login.password == "p4ss/w:d" && login.port == 5433)
        #expect(login.host == "db.test" && login.database == "opensips" && table?.name == "clusterer")
        #expect(!"\(settings)".contains("p4ss"))
    }

    @Test func `the parameters of the module come before the default`() {
        let table = contents(
            """
            db_default_url="mysql://h/d"
            loadmodule "clusterer.so"
            modparam("clusterer", "db_url", "sqlite:///var/lib/Nodes.db")
            modparam("clusterer", "db_table", "Nodes")
            """
        ).nodeTable
        #expect(table?.database == .sqlite(file: "/var/lib/Nodes.db") && table?.name == "Nodes")
    }

    @Test(arguments: [
        ("mysql://u:p@h/d?tls_domain=a", "t"), ("mysql://u:p@unix(/run/my.sock)/d", "t"), ("text://folder", "t"),
        ("oracle://u:p@h/d", "t"), ("mysql://h:99999/d", "t"), ("mysql://", "t"), ("mysql://h/d", "t; DROP"),
    ])
    func `other forms are left to the operator`(url: String, name: String) {
        #expect(NodeTableAddress(url: url, name: name) == nil)
    }
}
