import BINProvisioning
import BINWeb
import BINWire

extension GossipClient {
    static let defaultAddress = HostAndPort("127.0.0.1", 8080)

    /// Creates the client for the options `--http` and `--token-file`.
    init(_ call: HTTPCall, tokenFile: String?) throws {
        let hint = "; for the agent, add --http \(AgentSettings.defaultHTTP.port)"
        self.init(try call.authorized(by: tokenFile), hint: call.server == Self.defaultAddress ? hint : "")
    }
}

extension HTTPCall {
    /// Returns the call with the token in a file. Without a file, a call to the agent of this machine gets the token of that.
    func authorized(by tokenFile: String?) throws -> HTTPCall {
        var call = self
        if let tokenFile {
            call.authorization = "Bearer " + (try token(in: tokenFile))
        } else if let own = try? AgentArguments.usual(file: nil).client(isQuiet: true).call,
            server.leads(to: own.server)
        {
            call.authorization = own.authorization
        }
        return call
    }
}

extension HostAndPort {
    /// Returns whether a request to this address reaches a program of this machine that listens at another one.
    func leads(to listener: HostAndPort) -> Bool {
        self == listener
            || isLoopback && port == listener.port
                && (listener.isLoopback || ["0.0.0.0", "::"].contains(listener.host))
    }
}
