import ArgumentParser
import BINAgent
import BINManagement
import BINProvisioning
import ManagementProtocol

struct AgentAddNodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-node",
        abstract: "Add the loopback node to all servers, and leave them equal.",
        discussion: """
            sudo opensips-bin agent add-node
            sudo opensips-bin agent add-node --reload

            Run it on one server, when all agents run. It stops unless a new node is harmless for calls. It then adds the row to \
            the table of the server's db_url: in SQLite, in db_text, or with psql or mysql. If the hosts have tables of their own, \
            run it on each; the last one goes on.

            Each agent then reloads the table of its server, the backups first. That loses the changes of a moment. So the command \
            waits for all links, and then makes each record follow the server that serves it, also with 'heal: report'. It can \
            be repeated.

            Exit status: 0 all agents have their node, and the servers are equal; 1 a step has failed, or another host needs the \
            command; 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    @Flag(help: "State that the tables of all servers have the row, so that the command only reloads and repairs.")
    var rowsAdded = false

    @Flag(
        help: "Reload and repair all servers although they have the node, as after adding the row of a server.")
    var reload = false

    func run() async throws {
        let settings = try agent.settings()
        let group = try await ServerGroup(settings.management.prefix(1).map { (nil, ManagementClient($0)) })
        try group.requireAll()
        let addition = try NodeAddition(agent: agent.client(), clusters: group.clusters(only: nil))
        let hosts = try await addition.checkedHosts()
        guard let own = hosts.first, let server = group.servers.first(where: { $0.id == own.node }) else {
            throw CommandFailure("the agent does not belong to the server of this host; name that as 'mi' in its file")
        }
        if !rowsAdded {
            if hosts.unprepared.contains(own.node) {
                let voters = settings.failover.common.nodes.map(\.id)
                let taken = Set(voters + [own.node] + [settings.node].compactMap(\.self))
                try await NodeTable(of: server).add(
                    LoopbackNode.missing(in: server.clusters, taken: taken, beside: nil))
                _ = try await addition.agent.answer(.notePreparedTable)
            }
            try await addition.requirePreparedTables()
        }
        try await addition.complete(reloadsAll: reload)
    }
}
