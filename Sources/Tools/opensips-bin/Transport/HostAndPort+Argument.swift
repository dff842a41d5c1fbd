public import ArgumentParser
public import BINWire

extension HostAndPort: ExpressibleByArgument {
    /// Parses an HTTP address such as `http://10.0.0.1:8080`, `10.0.0.1:8080`, or `8080` for a port of this machine.
    public init?(argument text: String) {
        var text = text[...]
        if text.hasPrefix("http://") { text = text.dropFirst(7) }
        if text.hasSuffix("/") { text = text.dropLast() }
        if !text.contains(":") { text = "127.0.0.1:\(text)" }
        guard let address = try? HostAndPort(parsing: String(text), defaultPort: 80) else { return nil }
        self = address
    }
}
