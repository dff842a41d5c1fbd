import ArgumentParser
import BINFormats
import BINManagement
import BINNode
import BINProvisioning
import BINTransport
import BINWire
import ManagementProtocol
import NIOCore
import ServiceLifecycle

struct FailoverCheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Compare a plan with the server of a node. This changes nothing.",
        discussion: """
            opensips-bin failover check --plan failover.yaml --id 1

            Run it on each server. It compares the id, the tags, the other servers and the members, and sends one OPTIONS request.

            Exit status: 0 the plan fits, 1 the server does not answer, 2 wrong usage or a mistake in the file, 3 they differ.
            """)

    @OptionGroup var node: FailoverArguments

    @Flag(help: "Print one JSON object per difference.")
    var json = false

    func validate() throws { try validating { _ = try node.plan().node(node.id) } }

    func run() async throws {
        let plan = try node.plan()
        var differences = plan.weaknesses
        let server = try plan.node(node.id).server
        if let server {
            do {
                differences += try await PlanComparison(plan: plan, node: node.id, client: server.client).differences()
            } catch {
                throw CommandFailure("\(server.management): \(error)")
            }
            if let sip = server.sip, await !SIPProbe(server: sip.address).isAnswered(within: .seconds(2)) {
                differences.append(
                    "no SIP answer from \(sip.address): set 'sip' of the node to its address for UDP, or to none")
            }
        }
        for line in differences {
            Terminal.write((json ? JSONValue.object([("difference", .string(line))]).text : line.printable) + "\n")
        }
        guard differences.isEmpty else { throw ExitCode(3) }
        guard !json else { return }
        Terminal.write(server == nil ? "The plan is valid. A witness has no server.\n" : "The plan fits the server.\n")
    }
}

/// Compares a plan with the server. As a service, it warns of the differences as soon as the server answers.
struct PlanComparison: Service {
    let plan: FailoverPlan
    let node: Int32
    let client: ManagementClient

    func differences() async throws(ManagementError) -> [String] {
        let clusters = try await client.clusters(within: .seconds(5)) ?? [:]
        let listed = clusters[plan.cluster]?.peers.values.compactMap(\.url) ?? []
        var addresses: [BINEndpoint: SocketAddress] = [:]
        for url in Set(listed + plan.nodes.compactMap(\.server).flatMap { [$0.url, $0.memberURL] }) {
            addresses[url] = await url.resolve()
        }
        var own: [String] = []
        // If a link is up, the peer has a connection to the BIN port of the server.
        if let url = try? plan.node(node).server?.url, let listing = clusters[plan.cluster], listing.node == node,
            listing.peers.values.contains(where: { $0.link == "Up" }),
            let ends = try? await client.ownEndpoints(within: .seconds(5)),
            !ends.isEmpty, !ends.contains(where: { $0.port == url.port })
        {
            own = ["the server has no connection at \(url): check 'bin' of node \(node)"]
        }
        return own
            + plan.differences(from: clusters, on: node) {
                $0 == $1 || ($0.transport == $1.transport && addresses[$0] != nil && addresses[$0] == addresses[$1])
            }
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            var hasFailed = false
            while !Task.isCancelled {
                do throws(ManagementError) {
                    for line in try await differences() { Terminal.complain("warning: \(line)") }
                    return
                } catch {
                    if !hasFailed, !Task.isCancelled {
                        Terminal.complain("warning: cannot compare the plan with \(client): \(error)")
                    }
                    hasFailed = true
                    try? await Task.sleep(for: .seconds(1))
                }
            }
        }
        try? await gracefulShutdown()
    }
}
