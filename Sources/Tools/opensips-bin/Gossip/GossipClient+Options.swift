import BINHTTPClient
import BINProvisioning
import BINWire

extension GossipClient {
    static let defaultAddress = HostAndPort("127.0.0.1", 8080)

    /// Creates the client for the options `--http` and `--token-file`.
    init(_ call: HTTPCall, tokenFile: String?) throws {
        var call = call
        call.authorization = try tokenFile.map { "Bearer " + (try token(in: $0)) }
        let hint = "; for the agent, add --http \(AgentSettings.defaultHTTP.port)"
        self.init(call, hint: call.server == Self.defaultAddress ? hint : "")
    }
}
