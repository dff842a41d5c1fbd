import BINWire

extension FuzzProperty {
    /// An endpoint or node URL that is parsed and written again is parsed to the same value.
    static let address = FuzzProperty(
        "address", largestInput: 200, inputs: PlainInputs(examples: AddressExamples.all)
    ) { input throws(Violation) in
        guard let text = input.validatedString() else { return }
        if let endpoint = try? BINEndpoint(parsing: text) {
            try require((0...65_535).contains(endpoint.port), "port \(endpoint.port)")
            let again = try? BINEndpoint(parsing: endpoint.description)
            try require(
                again == endpoint, "\(endpoint.description.debugDescription) is read as \(String(describing: again))")
        }
        if let url = BINEndpoint(nodeURL: text) {
            try require(url.port > 0, "port 0")
            try require(
                BINEndpoint(nodeURL: url.description) == url,
                "\(url.description.debugDescription) is read as something else")
            // A node must be reachable at the URL that it announces.
            let endpoint = try? BINEndpoint(parsing: url.description)
            try require(endpoint?.host == url.host && endpoint?.port == url.port, "\(url) is not an endpoint")
        }
        if let endpoint = IPEndpoint(text) {
            try require(IPEndpoint(endpoint.description) == endpoint, "\(endpoint) is read as something else")
        }
        if let address = IPAddress(text) {
            try require(IPAddress(address.description) == address, "\(address) is read as something else")
        }
    }
}

private enum AddressExamples {
    static let all: [[UInt8]] = [
        "bin:10.0.0.1:5555", "bins:[2001:db8::7]:5556", "udp:[::1]:7", "10.0.0.1:5", "node-1.example", "[fe80::1]",
        "::ffff:192.0.2.1", "bin:h", "1:2:3:4:5:6:7:8",
    ].map { Array($0.utf8) }
}
