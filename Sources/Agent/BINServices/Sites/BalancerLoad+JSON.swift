package import BINFormats
package import ServerFacts

extension BalancerLoad {
    /// - Parameter destinations: the known URIs, by row id.
    package func json(among destinations: [Int: String]) -> JSONValue {
        ["resource": .string(resource), "id": .of(row), "destination": destinations[row].map { .string($0) } ?? .null]
    }
}
