import ArgumentParser
import BINStore

struct MirrorTarget: ExpressibleByArgument {
    /// The store; nil for `memory:`, with which the command only prints the numbers of records.
    let location: StoreLocation?

    init?(argument: String) {
        location = StoreLocation(url: argument)
        guard location != nil || argument == "memory:" else { return nil }
    }
}

extension StoreLocation {
    /// Parses a store to read: a path, `sqlite:FILE` or `redis://HOST:PORT[,HOST:PORT…]`.
    init(argument text: String) throws {
        let isURL = Self.schemes.contains(where: text.hasPrefix)
        guard let location = isURL ? StoreLocation(url: text) : .sqlite(path: text) else {
            throw ValidationError("'\(text)' is not a store: name a file, or redis://HOST:PORT[,HOST:PORT…]")
        }
        self = location
    }
}
