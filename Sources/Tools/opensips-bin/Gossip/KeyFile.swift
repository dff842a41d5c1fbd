import ArgumentParser
import BINFormats
import BINGossip
import BINNode
import BINWire
import FoundationEssentials
import LibC

/// A file with the keys that all members of a gossip share.
struct KeyFile: Sendable {
    let path: String

    /// The content, if another process has read the file.
    var contents: [UInt8]?

    /// Throws an error unless this build can use the keys.
    func keys() throws -> GossipKeys {
        #if Sodium
            try validating { try WholeFile(path).requirePrivate("the key") }
            let bytes: [UInt8]
            do { bytes = try contents ?? WholeFile(path).contents(upTo: 1 << 20) } catch {
                throw ValidationError("cannot read the key file \(path): \(error)")
            }
            guard let text = String(bytes: bytes, encoding: .utf8) else {
                throw ValidationError("the key file \(path) is not UTF-8")
            }
            do throws(GossipKeyError) {
                return try GossipKeys(parsing: text)
            } catch {
                throw ValidationError("cannot use the key file \(path): \(error)")
            }
        #else
            throw ValidationError("this build cannot encrypt gossip: build it with --traits Sodium")
        #endif
    }

    func apply(to configuration: inout GossipNode.Configuration, acceptsUnencrypted: Bool = false) throws {
        #if Sodium
            (configuration.keys, configuration.acceptsUnencrypted) = (try keys(), acceptsUnencrypted)
        #else
            _ = try keys()
        #endif
    }

    /// Gives a running node the keys of the file again.
    @Sendable func reload(_ node: GossipNode) async {
        // systemd copies such a file only at the start.
        if let copies = environmentVariable("CREDENTIALS_DIRECTORY"), path.hasPrefix(copies + "/") {
            return Terminal.complain("new keys need a restart of this service")
        }
        #if Sodium
            do {
                await node.use(try keys())
                Terminal.complain("\(path): read again")
            } catch {
                Terminal.complain("\(error); nothing is changed")
            }
        #endif
    }
}

/// Returns random bytes as hexadecimal digits, for a key or a token.
func newSecret(bytes count: Int) -> String { (0..<count).map { _ in UInt8.random(in: .min ... .max) }.hexadecimal }
