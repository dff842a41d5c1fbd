import BINWire

/// The section `default` of a configuration file of `opensips-cli`, which has the INI syntax of Python.
package struct CLISettings: Sendable {
    private var values: [String: String] = [:]

    /// The places of the FIFO in a default installation, and without the parameter `fifo_name`.
    private static let standardFIFOs = ["/run/opensips/opensips_fifo", "/tmp/opensips_fifo"]

    package init(_ bytes: [UInt8] = []) {
        var isDefault = true
        for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).map(Self.trimmed) {
            if line.hasPrefix("[") {
                isDefault = line.lowercased().hasPrefix("[default]")
            } else if isDefault, let separator = line.firstIndex(where: { $0 == ":" || $0 == "=" }) {
                // The key of a comment begins with # or ;, so it matches no setting.
                let value = Self.trimmed(line[separator...].dropFirst())
                    .split(separator: "%%", omittingEmptySubsequences: false).joined(separator: "%")
                values[Self.trimmed(line[..<separator]).lowercased()] = value.isEmpty ? nil : value
            }
        }
    }

    /// Returns the addresses at which to look for the server, in order.
    package func addresses() throws(ManagementAddress.ParsingError) -> [ManagementAddress] {
        switch values["communication_type"]?.lowercased() ?? "fifo" {
        case "fifo":
            // A file that names its FIFO means that server, and no other one on the machine.
            let fallback = values["fifo_file_fallback"].map { [$0] } ?? []
            let paths = (values["fifo_file"].map { [$0] } ?? Self.standardFIFOs) + fallback
            return paths.map { .fifo(path: $0, replyFolder: values["fifo_reply_dir"]) }
        case "http": return [try ManagementAddress(parsing: values["url"] ?? "http://127.0.0.1:8888/mi")]
        case "datagram":
            if let path = values["datagram_unix_socket"] { return [.unix(path: path)] }
            guard let port = UInt16(values["datagram_port"] ?? "8080") else {
                throw ManagementAddress.ParsingError(description: "datagram_port is not a port")
            }
            return [.udp(HostAndPort(values["datagram_ip"] ?? "127.0.0.1", Int(port)))]
        default: throw ManagementAddress.ParsingError(description: "communication_type is not fifo, http or datagram")
        }
    }

    private static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0.isWhitespace || $0 == "\u{FEFF}" }
        while text.last?.isWhitespace == true { text.removeLast() }
        return text
    }
}
