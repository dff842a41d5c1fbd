import ArgumentParser
import BINFormats
import BINGossip
import BINNode
import BINWire
import LibC

/// A file with the keys that all members of a gossip share.
struct KeyFile: Sendable {
    let path: String

    #if Sodium
        private func keys() throws -> GossipKeys {
            let bytes: [UInt8]
            do { bytes = try WholeFile(path).contents(upTo: 1 << 20) } catch {
                throw ValidationError("cannot read the key file \(path): \(error)")
            }
            do throws(GossipKeyError) {
                return try GossipKeys(parsing: String(savedText: bytes) ?? String(decoding: bytes, as: UTF8.self))
            } catch {
                throw ValidationError("cannot use the key file \(path): \(error)")
            }
        }
    #endif

    /// Throws an error unless this build can use the keys.
    func check() throws {
        #if Sodium
            _ = try keys()
        #else
            throw ValidationError("this build cannot encrypt gossip: build it with --traits Sodium")
        #endif
    }

    func apply(to configuration: inout GossipNode.Configuration, acceptsUnencrypted: Bool = false) throws {
        #if Sodium
            (configuration.keys, configuration.acceptsUnencrypted) = (try keys(), acceptsUnencrypted)
        #else
            try check()
        #endif
    }

    /// Gives a running node the keys of the file again.
    @Sendable func reload(_ node: GossipNode) async {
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
