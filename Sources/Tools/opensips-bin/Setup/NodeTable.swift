import BINFormats
import BINManagement
import BINServices
import BINWire
import LibC
import ManagementProtocol
import Phrases
import Scheduling
import ServerFacts

#if SQLite
    import SQLiteFile
#endif

/// The table from which the server of this host reads its nodes.
struct NodeTable {
    typealias Rows = [(cluster: Int32, row: LoopbackNode)]

    private let server: Server

    init(of server: Server) { self.server = server }

    /// Adds the rows that the table lacks. Its error says what to run instead.
    func add(_ rows: Rows) async throws {
        guard !server.clusters.values.contains(where: \.isDynamic) else {
            throw CommandFailure(
                "the server has no table of nodes; 'opensips-bin agent check' prints the line that it needs")
        }
        do {
            guard let (settings, address) = try await server.configuration(within: .seconds(10)), let address,
                !settings.isNewer
            else { throw CommandFailure("the db_url of the running server is unknown, or of another kind") }
            try await add(rows, to: address)
            Terminal.write(
                "The table \(address.name) of \(server.name) has the node \(rows.map { "\($0.row)" }.listed).\n")
        } catch {
            Terminal.write(
                "Run this in the database of each server, and then 'sudo opensips-bin agent add-node --rows-added':\n"
                    + rows.map { "    \($0.row.insertion(in: $0.cluster))\n" }.joined())
            throw CommandFailure("nothing is reloaded, because the row cannot be added: \(error)")
        }
    }

    private func add(_ rows: Rows, to address: NodeTableAddress) async throws {
        let sql = rows.map { $0.row.insertionIfMissing(in: $0.cluster, table: address.name) + "\n" }.joined()
        switch address.database {
        case .sqlite(let file): try await BlockingWork.run { _ in try Self.execute(sql, inSQLite: file) }
        case .text(let folder):
            try await BlockingWork.run { _ in try Self.append(rows, to: WholeFile("\(folder)/\(address.name)")) }
            try await server.client.reload(textTable: address.name, in: folder, within: .seconds(10))
        case .postgres(let login):
            let variables = [
                "PGHOST": login.host, "PGPORT": login.port.map(String.init), "PGUSER": login.user,
                "PGPASSWORD": login.password, "PGDATABASE": login.database,
            ]
            try await Self.execute(sql, by: "psql -qXw -v ON_ERROR_STOP=1", variables)
        case .mysql(let login):
            let variables = [
                "MYSQL_HOST": login.host, "MYSQL_TCP_PORT": login.port.map(String.init), "DB_USER": login.user,
                "MYSQL_PWD": login.password, "DB_NAME": login.database,
            ]
            // The login in root's own option file would overrule the password.
            try await Self.execute(sql, by: #"mysql --no-defaults --user="$DB_USER" --database="$DB_NAME""#, variables)
        }
    }

    /// Passes the login in the environment, which other users cannot read.
    private static func execute(_ sql: String, by client: String, _ variables: [String: String?]) async throws {
        let command = ShellCommand(text: client, variables: variables.compactMapValues(\.self))
        guard let failure = await command.run(within: .seconds(30), input: Array(sql.utf8)) else { return }
        throw CommandFailure("\(client.prefix { $0 != " " }) has failed (\(failure))")
    }

    private static func execute(_ sql: String, inSQLite path: String) throws {
        guard WholeFile(path).exists else { throw CommandFailure("\(path) does not exist") }
        #if SQLite
            try SQLiteFile(path: path, .writing, patience: 5000).write { try $0.execute(sql) }
        #else
            throw CommandFailure("this build has no SQLite")
        #endif
    }

    static func append(_ rows: Rows, to file: WholeFile) throws {
        let text = String(decoding: try file.contents(upTo: 1 << 20), as: UTF8.self)
        let lines = text.split(separator: "\n")
        let columns = (lines.first ?? "").split(separator: " ").map { $0.prefix { $0 != "(" } }
        guard columns.count == 10, columns.starts(with: ["id", "cluster_id", "node_id", "url"]) else {
            throw CommandFailure("\(file.path) has other columns than those of OpenSIPS")
        }
        var added = ""
        for (cluster, row) in rows {
            let line = row.textLine(in: cluster)
            let present = lines.map { $0.drop { $0 != ":" } }.first { $0.hasPrefix(":\(cluster):\(row.node):") }
            guard present?.contains("\(row.url)".replacing(":", with: "\\:")) != false else {
                throw CommandFailure("\(file.path) has another node \(row.node)")
            }
            if present == nil { added += line + "\n" }
        }
        if !added.isEmpty { try file.append(Array(((text.hasSuffix("\n") ? "" : "\n") + added).utf8)) }
    }
}
