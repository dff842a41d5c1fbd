import ArgumentParser
import BINWeb

/// The tokens of the HTTP port of a service.
struct TokenArguments: ParsableArguments {
    @Option(
        help: "A file with the token that may read and write at --http. Commands of this machine need none with sudo.")
    var tokenFile: String?

    @Option(help: "A file with a token that may only read at --http.")
    var readTokenFile: String?

    var isEmpty: Bool { tokenFile == nil && readTokenFile == nil }

    func access() throws -> HTTPAccess {
        var access = HTTPAccess(
            token: try tokenFile.map(ownToken(in:)), readToken: try readTokenFile.map(ownToken(in:)))
        // The user who has started the command with sudo will open the page.
        let operatorID = ClusterFile.sudoUser
        access.mayRead = { $0 == operatorID }
        return access
    }
}
