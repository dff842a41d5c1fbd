import ArgumentParser
import BINAnalysis

struct FilterArguments: ParsableArguments {
    @Option(
        name: [.customShort("f"), .customLong("filter")],
        help: "Select packets, for example 'aor=alice'; if repeated, all filters must match. See inspect --help.")
    var expressions: [String] = []

    func validate() throws { try validating { _ = try filter } }

    var filter: PacketFilter { get throws { try PacketFilter(expressions) } }
}
