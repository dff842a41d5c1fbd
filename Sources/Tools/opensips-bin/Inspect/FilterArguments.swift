import ArgumentParser
import BINAnalysis
import BINMessages

struct FilterArguments: ParsableArguments {
    @Option(
        name: [.customShort("f"), .customLong("filter")],
        help: "Select packets, for example 'aor=alice'; if repeated, all filters must match. See inspect --help.")
    var expressions: [String] = []

    @OptionGroup var schemas: SchemaArguments

    func validate() throws {
        // A wrong schema is not wrong usage. The command reports it when it runs.
        if !expressions.isEmpty, (try? schemas.catalogue) != nil { try validating { _ = try filter } }
    }

    var filter: PacketFilter { get throws { try PacketFilter(expressions, catalogue: schemas.catalogue) } }

    func interpreter(for release: Release?) throws -> Interpreter {
        Interpreter(release: release, showing: try schemas.catalogue)
    }
}
