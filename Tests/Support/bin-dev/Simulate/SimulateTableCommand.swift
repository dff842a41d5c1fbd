import ArgumentParser
import BINFormats
import BINSimulation
import Foundation

struct SimulateTableCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "table",
        abstract: "Measure clusters of several sizes, and print the table of Spec/extensions/gossip.md.",
        discussion: """
            Compares the gossip with a full mesh, in which every node pings every other. With --json each row is an object of \
            'simulate gossip --json'; its member 'mesh' has the results of the full mesh. The default sizes take some minutes and \
            some gigabytes.

            Exit status: 0; 1 the plot cannot be written; 3 a rule was broken.
            """)

    @Option(parsing: .upToNextOption, help: "The sizes of the clusters.")
    var nodes = [10, 30, 100, 300, 1000, 3000, 10_000]

    @Option(parsing: .upToNextOption, help: "The fractions of datagrams to lose, each for one series of measurements.")
    var loss = [0.0, 0.05, 0.2]

    @Option(help: "The seed of the random numbers.")
    var seed: UInt64 = 1

    @Option(help: "Also write a plot in SVG to this file.")
    var plot: String?

    @Flag(help: "Print one JSON object per row.")
    var json = false

    func run() throws {
        if !json {
            print(
                "| nodes | loss | change, ms | bytes per node and second | detection, s | false | bytes, mesh | detection, mesh | false, mesh |"
            )
            print("|---|---|---|---|---|---|---|---|---|")
        }
        var results: [GossipScale.Result] = []
        for loss in loss {
            for nodes in nodes {
                var scale = GossipScale()
                (scale.nodes, scale.seed, scale.loss) = (nodes, seed, loss)
                scale.crashes = max(1, min(10, nodes / 10))
                var mesh = MeshPinging()
                (mesh.nodes, mesh.seed, mesh.loss) = (nodes, seed, loss)
                let result = scale.run()
                results.append(result)
                print(json ? result.json(mesh: mesh.run()).text : row(result, mesh.run()))
                for violation in result.violations { complain("\(nodes) nodes: \(violation)") }
            }
        }
        if let plot { try GossipPlot(rows: results).svg.write(toFile: plot, atomically: true, encoding: .utf8) }
        if results.contains(where: { !$0.violations.isEmpty }) { throw ExitCode(3) }
    }

    private func row(_ gossip: GossipScale.Result, _ mesh: MeshPinging.Result) -> String {
        func times(_ times: (median: Double, maximum: Double)?) -> String {
            times.map { "\(rounded($0.median)), \(rounded($0.maximum))" } ?? "–"
        }
        let columns = [
            "\(gossip.nodes)", "\(rounded(gossip.loss * 100)) %", times(gossip.spread),
            "\(Int64(gossip.bytesPerNodeSecond))", times(gossip.detection), "\(gossip.falsePositives)",
            "\(Int64(mesh.bytesPerNodeSecond))",
            times(mesh.detection),
            "\(Int64(mesh.falsePositives))",
        ]
        return "| " + columns.joined(separator: " | ") + " |"
    }
}
