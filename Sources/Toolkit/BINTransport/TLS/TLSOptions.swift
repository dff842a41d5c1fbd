#if TLS
    package import NIOCore
    import NIOSSL

    /// The certificates and checks of `bins:` connections. These use TLS 1.2 or later and, like OpenSIPS, no ALPN. They
    /// use SNI only if the host name is checked.
    public struct TLSOptions: Sendable {
        /// PEM text, or the path of a PEM file.
        public enum PEM: Hashable, Sendable {
            case file(String)
            case text(String)
        }

        /// The check of the peer's certificate. Unless it is ``none``, listeners refuse clients without a certificate.
        public enum Verification: Hashable, Sendable {
            case none
            /// The certificate must be valid and lead to a trusted root.
            case chain
            /// Like ``chain``; clients also check the host name.
            case chainAndHost
            /// The certificate must have one of these fingerprints. Its issuer and dates do not matter.
            case pinned(Set<CertificateFingerprint>)

            /// Whether the peer's certificate must name a node (GS-45); nil if certificates are not checked. A pinned
            /// certificate without names is valid for all nodes.
            var requiresNames: Bool? {
                switch self {
                case .none: nil
                case .chain, .chainAndHost: true
                case .pinned: false
                }
            }
        }

        /// The certificate of this node, followed by its chain. Listeners need one.
        public var certificateChain: PEM?
        public var privateKey: PEM?
        /// The trusted root certificates. If nil, a client uses the system's roots, and a listener needs pins or no verification.
        public var trustRoots: PEM?
        public var verification: Verification

        /// Whether only chosen peers are accepted. The roots of the system would accept the owner of any public domain.
        package var restrictsPeers: Bool {
            switch verification {
            case .none: false
            case .chain, .chainAndHost: trustRoots != nil
            case .pinned: true
            }
        }

        public init(
            certificateChain: PEM? = nil, privateKey: PEM? = nil, trustRoots: PEM? = nil,
            verification: Verification = .chain
        ) {
            self.certificateChain = certificateChain
            self.privateKey = privateKey
            self.trustRoots = trustRoots
            self.verification = verification
        }
    }

    /// The SHA-256 hash of a certificate in DER form.
    public struct CertificateFingerprint: Hashable, Sendable, CustomStringConvertible {
        public let bytes: [UInt8]

        /// Parses 64 hexadecimal digits, with or without colons, as `openssl x509 -fingerprint -sha256` prints them.
        public init(parsing text: String) throws {
            guard let bytes = [UInt8](hexadecimal: text.filter { $0 != ":" }), bytes.count == 32 else {
                throw TransportError(
                    .badCertificate,
                    "'\(text)' is not a SHA-256 fingerprint: write 64 hexadecimal digits")
            }
            self.bytes = bytes
        }

        public init(ofDER certificate: [UInt8]) { bytes = SHA256.digest(certificate) }

        public var description: String { bytes.hexadecimal }
    }

    extension TLSOptions {
        /// Returns a function that creates the TLS handler of an accepted connection.
        package func serverHandlers() throws -> @Sendable (any Channel) throws -> any ChannelHandler {
            guard certificateChain != nil, privateKey != nil else {
                throw TransportError(.badCertificate, "a listener needs a certificate and its private key")
            }
            guard restrictsPeers || verification == .none else {
                throw TransportError(
                    .badCertificate,
                    "a listener needs trustRoots or pinned certificates, because the roots of the system would admit "
                        + "the owner of any public domain")
            }
            let context = try makeContext()
            guard let check = pinCheck() else { return { _ in NIOSSLServerHandler(context: context) } }
            return { _ in NIOSSLServerHandler(context: context, customVerificationCallback: check) }
        }

        package func clientHandlers(host: String) throws -> @Sendable (any Channel) throws -> any ChannelHandler {
            let context = try makeContext()
            let isAddress = (try? SocketAddress(ipAddress: host, port: 0)) != nil
            let name = verification == .chainAndHost && !isAddress ? host : nil
            guard let check = pinCheck() else {
                return { _ in try NIOSSLClientHandler(context: context, serverHostname: name) }
            }
            return { _ in
                try NIOSSLClientHandler(context: context, serverHostname: name, customVerificationCallback: check)
            }
        }

        private func pinCheck() -> (
            @Sendable ([NIOSSLCertificate], EventLoopPromise<NIOSSLVerificationResult>) -> Void
        )? {
            guard case .pinned(let pins) = verification else { return nil }
            return { certificates, promise in
                let der = try? certificates.first?.toDERBytes()
                let isPinned = der.map { pins.contains(CertificateFingerprint(ofDER: $0)) } ?? false
                promise.succeed(isPinned ? .certificateVerified : .failed)
            }
        }

        private func makeContext() throws -> NIOSSLContext {
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            configuration.shutdownTimeout = .seconds(1)
            // BoringSSL signs with these kinds of keys, but by default does not accept all of them from a peer.
            configuration.verifySignatureAlgorithms = [
                .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519, .rsaPssRsaeSha256,
                .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512, .rsaPkcs1Sha1,
            ]
            configuration.certificateChain = try certificateChain?.certificates().map { .certificate($0) } ?? []
            configuration.privateKey = try privateKey.map { .privateKey(try $0.key()) }
            if let trustRoots { configuration.trustRoots = .certificates(try trustRoots.certificates()) }
            do {
                switch verification {
                case .none: configuration.certificateVerification = .none
                case .chainAndHost: configuration.certificateVerification = .fullVerification
                // `noHostnameVerification` checks the chain, and refuses peers without a certificate. With `pinned`,
                // the callback of `pinCheck()` replaces the check of the chain.
                case .chain, .pinned: configuration.certificateVerification = .noHostnameVerification
                }
                return try NIOSSLContext(configuration: configuration)
            } catch NIOSSLError.failedToLoadPrivateKey {
                let (key, certificate) = (privateKey?.name ?? "", certificateChain?.name ?? "")
                throw TransportError(
                    .badCertificate, "the key in \(key) does not belong to the certificate in \(certificate)")
            } catch {
                throw TransportError(.badCertificate, "cannot use the certificates: \(TLSFailure(error))")
            }
        }
    }

    extension TLSOptions.PEM {
        fileprivate var name: String { if case .file(let path) = self { path } else { "the given text" } }

        fileprivate func certificates() throws -> [NIOSSLCertificate] {
            try read("a certificate") {
                switch self {
                case .file(let path): try NIOSSLCertificate.fromPEMFile(path)
                case .text(let text): try NIOSSLCertificate.fromPEMBytes(Array(text.utf8))
                }
            }
        }

        fileprivate func key() throws -> NIOSSLPrivateKey {
            try read("a private key without a passphrase") {
                switch self {
                case .file(let path): try NIOSSLPrivateKey(file: path, format: .pem)
                case .text(let text): try NIOSSLPrivateKey(bytes: Array(text.utf8), format: .pem)
                }
            }
        }

        private func read<Value>(_ content: String, _ parse: () throws -> Value) throws -> Value {
            do { return try parse() } catch let error as IOError {
                throw TransportError(.badCertificate, "cannot read \(name): \(SocketFailure(error))")
            } catch {
                throw TransportError(.badCertificate, "cannot read \(content) in PEM form from \(name)")
            }
        }
    }
#endif
