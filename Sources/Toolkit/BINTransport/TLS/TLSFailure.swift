#if TLS
    import NIOSSL
    import Scheduling

    /// An error of TLS, with the fault of a certificate in plain words.
    struct TLSFailure: Error, CustomStringConvertible {
        let description: String

        /// The meaning of BoringSSL's reasons. An alert is the verdict of the peer.
        private static let meanings: KeyValuePairs<String, String> = [
            "alert certificate expired": "the peer says that our certificate has expired",
            "alert unknown ca": "the peer does not trust the issuer of our certificate",
            "alert certificate required": "the peer requires a certificate from us",
            "alert certificate unknown": "the peer refuses our certificate",
            "alert bad certificate": "the peer refuses our certificate",
            "peer did not return a certificate": "the peer has no certificate",
            "wrong version number": "the peer does not speak TLS",
        ]

        init(_ error: any Error, peer: NIOSSLCertificate? = nil) {
            // BoringSSL has its reason only in a text such as `…:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at …`.
            let text = "\(error)"
            guard let mark = text.firstRange(of: "OPENSSL_internal:") else {
                description = text
                return
            }
            let name = text[mark.upperBound...].prefix { $0.isUppercase || $0.isNumber || $0 == "_" }
            let reason = name.lowercased().replacing("_", with: " ")
            let meaning =
                reason == "certificate verify failed"
                ? "the peer's certificate \(Self.fault(of: peer))"
                : Self.meanings.first { reason.hasSuffix($0.key) }?.value
            description = reason + (meaning.map { "; \($0)" } ?? "")
        }

        private static func fault(of certificate: NIOSSLCertificate?) -> String {
            let now = Int(Current.unixNanoseconds / 1_000_000_000)
            if let certificate, certificate.notValidAfter < now { return "has expired" }
            if let certificate, certificate.notValidBefore > now { return "is not valid yet" }
            return "is not pinned, and has no chain of valid certificates to a trusted root"
        }
    }
#endif
