import ArgumentParser
import BINFormats

/// The options of commands that print packets as lines.
struct DisplayArguments: ParsableArguments {
    enum Colour: String, ExpressibleByArgument, CaseIterable {
        case always, auto, never
    }

    @Flag(name: [.customShort("s"), .customLong("size")], help: "Show the size of each packet.")
    var size = false

    @Option(
        name: .customLong("color"),
        help: "Use colors: always, never, or auto, which means on a terminal and without NO_COLOR.")
    var colour = Colour.auto

    /// Only for the help: ``RootCommand/main()`` handles this option for all commands.
    @Flag(help: "Use UTC instead of local time.")
    var utc = false

    var terminal: Terminal {
        switch colour {
        case .always: Terminal(hasColour: true)
        case .auto: Terminal()
        case .never: Terminal(hasColour: false)
        }
    }

    var columns: PacketColumns { PacketColumns(width: Terminal.width, showsSize: size) }
}
