import ArgumentParser
import BINTransport
import BINWeb
import LibC

/// The certificates of a web page and of its readers.
struct PageCertificates: ParsableArguments {
    @Option(help: "PEM file with the certificate of the page, which then uses https; needs --http-key.")
    var httpCertificate: String?

    @Option(help: "PEM file with the private key for --http-certificate.")
    var httpKey: String?

    @Option(help: "PEM file with root certificates. Clients without a certificate from one of them are refused.")
    var httpTrust: String?

    func validate() throws {
        guard httpCertificate != nil || httpKey != nil || httpTrust != nil else { return }
        guard httpCertificate != nil, httpKey != nil else {
            throw ValidationError(
                httpTrust == nil
                    ? "--http-certificate and --http-key need each other"
                    : "--http-trust needs --http-certificate and --http-key")
        }
        if let httpKey { try validating { try WholeFile(httpKey).requirePrivate("the key") } }
        #if !TLS
            throw ValidationError("this build has no TLS: build it with --traits TLS")
        #endif
    }

    /// Whether the page refuses clients without a certificate.
    var restrictsClients: Bool { httpTrust != nil }

    func apply(to configuration: inout HTTPListener.Configuration) {
        #if TLS
            guard let httpCertificate, let httpKey else { return }
            configuration.tls = TLSOptions(
                certificateChain: .file(httpCertificate), privateKey: .file(httpKey),
                trustRoots: httpTrust.map { .file($0) }, verification: httpTrust == nil ? .none : .chain)
        #endif
    }
}
