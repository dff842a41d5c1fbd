import ArgumentParser
import BINNode
import BINProvisioning
import BINToolkit
import BINTransport
import BINWire
import LibC

struct TLSArguments: ParsableArguments {
    @Option(help: "PEM file with the certificate of this node, followed by the intermediate certificates.")
    var certificate: String?

    @Option(help: "PEM file with the private key for --certificate.")
    var key: String?

    @Option(help: "PEM file with the root certificates of the peers.")
    var trust: String?

    @Option(help: "Accept only peers whose certificate has this SHA-256 hash (hexadecimal); may be repeated.")
    var pin: [String] = []

    @Flag(help: "Do not check who the peer is: with TLS, accept any certificate; with gossip, listen without a key.")
    var insecure = false

    func validate() throws {
        if (certificate == nil) != (key == nil) { throw ValidationError("--certificate and --key need each other") }
        if let key { try validating { try WholeFile(key).requirePrivate("the key") } }
        if insecure, !pin.isEmpty || trust != nil {
            throw ValidationError("--insecure cannot be combined with --pin and --trust")
        }
        #if TLS
            try validating { _ = try options() }
        #endif
    }

    /// Returns the options with those of a configuration file that the command line does not give.
    func completed(by file: Provisioning, in path: String?) throws -> TLSArguments {
        func resolved(_ name: String?) -> String? { name.map { ClusterFile.resolve($0, from: path) } }
        var options = self
        if certificate == nil { (options.certificate, options.key) = (resolved(file.certificate), resolved(file.key)) }
        if trust == nil, pin.isEmpty, !insecure { options.trust = resolved(file.trust) }
        try options.validate()
        return options
    }

    /// Throws an error if an endpoint uses TLS and an option for that is missing, or if this build has no TLS.
    func check(_ endpoints: [BINEndpoint], listening: Bool) throws {
        guard endpoints.contains(where: { $0.transport == .bins }) else { return }
        #if TLS
            if listening, certificate == nil { throw ValidationError("a TLS listener needs --certificate and --key") }
            guard insecure || trust != nil || !pin.isEmpty else {
                throw ValidationError(
                    "TLS needs --trust or --pin, which say whose certificates are valid; --insecure accepts everybody")
            }
        #else
            throw ValidationError("this build has no TLS: build it with --traits TLS")
        #endif
    }

    func apply(to configuration: inout some SecuredConfiguration) throws {
        #if TLS
            configuration.tls = try options()
        #endif
    }

    #if TLS
        private func options() throws -> TLSOptions {
            var verification = insecure ? TLSOptions.Verification.none : .chain
            if !pin.isEmpty {
                verification = .pinned(Set(try pin.map { try CertificateFingerprint(parsing: $0) }))
            }
            return TLSOptions(
                certificateChain: certificate.map { .file($0) }, privateKey: key.map { .file($0) },
                trustRoots: trust.map { .file($0) }, verification: verification)
        }
    #endif
}

/// A transport configuration. Its TLS settings exist only in builds with TLS.
protocol SecuredConfiguration {
    #if TLS
        var tls: TLSOptions? { get set }
    #endif
}

extension PacketListener.Configuration: SecuredConfiguration {}
extension PacketSender: SecuredConfiguration {}
extension TableOptions: SecuredConfiguration {}
extension ClusterNode.Configuration: SecuredConfiguration {}
extension GossipNode.Configuration: SecuredConfiguration {}
