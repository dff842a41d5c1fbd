import ArgumentParser
import BINGossip
import BINNode
import BINServices
import LibC

struct GossipKeyArguments: ParsableArguments {
    @Option(
        help: """
            A file with the keys that all members share, one per line as 64 hexadecimal digits ('openssl rand -hex 32'). The first \
            one encrypts, all decrypt. It is read again on SIGHUP.
            """)
    var keyFile: String?

    @Flag(
        help: """
            With --key-file: also take part with members that have no keys yet. Use it only while you restart all members with keys, \
            and then restart each without it.
            """)
    var acceptUnencrypted = false

    func validate() throws {
        guard keyFile != nil || !acceptUnencrypted else {
            throw ValidationError("--accept-unencrypted needs --key-file")
        }
    }

    /// Sets the keys. Throws an error if anyone could take part without a key or certificate, unless `insecure` is set.
    func apply(to configuration: inout GossipNode.Configuration, insecure: Bool) throws {
        configuration.admitsStrangers = insecure
        try keyFile.map { KeyFile(path: $0) }?.apply(to: &configuration, acceptsUnencrypted: acceptUnencrypted)
        do throws(GossipFault) { try configuration.check() } catch { throw ValidationError("\(error)") }
    }

    /// Returns the action that gives a node the keys of the file again; nil without a file.
    func reloading(_ node: GossipNode) -> ServicePart.Action? {
        guard let keyFile else { return nil }
        return { await KeyFile(path: keyFile).reload(node) }
    }
}
