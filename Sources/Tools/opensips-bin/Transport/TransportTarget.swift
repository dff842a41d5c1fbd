import ArgumentParser
import BINWire

enum TransportTarget {
    /// Parses an endpoint whose transport is known, such as `127.0.0.1:5555`, `tcp:127.0.0.1:5555` or `[::1]`.
    static func parse(_ text: String, as transport: BINEndpoint.Transport) throws -> BINEndpoint {
        if let endpoint = try? BINEndpoint(parsing: text), endpoint.transport == transport { return endpoint }
        return try BINEndpoint(parsing: "\(transport.rawValue):\(text)")
    }
}

extension BINEndpoint {
    init(nodeArgument text: String) throws {
        guard let url = BINEndpoint(typedNodeURL: text) else {
            throw ValidationError("'\(text)' is not the address of a node, such as bin:127.0.0.1:5555")
        }
        self = url
    }
}

/// Makes each error of `body` a mistake in the usage.
func validating<Result>(_ body: () throws -> Result) throws -> Result {
    do { return try body() } catch let error as ValidationError { throw error } catch {
        throw ValidationError("\(error)")
    }
}
