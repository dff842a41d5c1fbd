import ArgumentParser
import BINProvisioning
import BINServices

struct FailoverRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Keep the tags of one server, or vote as a witness (default).",
        discussion: """
            opensips-bin failover --plan failover.yaml --id 1

            The file lists the servers and the tags, and is the same on all nodes. 'failover init' writes a first one:

              cluster: 1
              tags:
                - name: vip
                  preference: [1, 2]            # the best server first
                  back-after: 300               # seconds; without it, a tag stays
                  address: 10.0.0.100/24        # the owner adds it, and announces it
                  interface: eth0
              nodes:
                - {id: 1, bin: "bin:10.0.0.1:5555", mi: "http://127.0.0.1:8888/mi",
                   ip: 10.0.0.1, member: 11, member-port: 5556}
                - {id: 2, bin: "bin:10.0.0.2:5555", mi: "http://127.0.0.1:8888/mi",
                   ip: 10.0.0.2, member: 12, member-port: 5556}
                - {id: 3, ip: 10.0.0.3}         # a witness: it has no server

            Configure each tag as backup on all servers, and add the members 11 and 12 to their table clusterer. With 'lease: 2', \
            the default, another server has the tags 2 to 3 seconds after a failure.

            A tag can also have the commands 'started' and 'ended'. They run in a shell, with TAG, NODE, CLUSTER and FENCE in the environment. FENCE is a \
            number that rises with each new owner. 'started' gets SIGTERM when the server loses the tag, and 'ended' may take \
            three seconds. The next server begins after that, unless this server or its machine has failed.

            A server loses its tags to a better one if it does not answer OPTIONS requests, if the command 'check' fails, or \
            if 'started' fails three times. 'sip' of a node names the address for OPTIONS; the default is the host of 'bin', \
            port 5060. The command 'last-resort' runs when the server keeps a tag against orders.

            The new owner of a tag registers its trunks at once. 'sites: {east: [1, 2, 5]}' lets the nodes of a site decide \
            about the tags of its servers. With 'policy: available', a tag has an owner on each side of a partition. With \
            'state: on', routing scripts share values.

            On SIGINT and SIGTERM the server gives up its tags before other servers take them. Nodes that talk over other than \
            loopback addresses need --key-file, or --insecure.

            Exit status: 0 ended by a signal, 1 cannot listen on an address, 2 wrong usage or a mistake in the file.
            """)

    @OptionGroup var node: FailoverArguments

    @OptionGroup var options: FailoverOptions

    func validate() throws {
        guard !node.plans.isEmpty else { throw ValidationError("--plan is needed: the file with the servers and tags") }
        guard node.plans.count == 1 || options.witness else { throw ValidationError("several --plan need --witness") }
        let service = try service()
        if options.adopt, !options.etcd.isEmpty { throw ValidationError("--adopt cannot be combined with --etcd") }
        try validating { for path in node.plans { try service.check(FailoverPlan(path: path), at: path) } }
    }

    private func service() throws -> FailoverService {
        var service = options.service(node)
        service.etcd = try options.etcdServers()
        return service
    }

    func run() async throws {
        let runner = node.log.runner(at: options.http, try options.tokens.access())
        var record = RunRecord.ofThisProcess
        let files = node.plans.map { record.file(at: $0) }
        record.save()
        let part = try await service().part(
            plans: files,
            EventPrinter(isJSON: options.json), runner.metrics, reload: options.keys.reloading)
        try await runner.run([part], serving: "tags and metrics")
    }
}
