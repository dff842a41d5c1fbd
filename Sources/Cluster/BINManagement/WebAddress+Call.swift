import BINTransport
package import BINWeb
import LibC
package import ManagementProtocol

// These functions block, because they read files.

extension ManagementAddress.Web {
    /// Returns a client for the address, without its login.
    package func call(timeout: Duration) throws(ManagementError) -> HTTPCall {
        var call = HTTPCall(server, timeout: timeout)
        guard isEncrypted else { return call }
        #if TLS
            let options = TLSOptions(
                certificateChain: try certificate.map(contents).map { .text($0) },
                privateKey: try key.map(secret).map { .text($0) },
                trustRoots: try trust.map(contents).map { .text($0) }, verification: .chainAndHost)
            do {
                call.encryption = try options.clientHandlers(host: server.host)
                return call
            } catch {
                let own = certificate.map { ", or \($0) or its key is not valid" } ?? ""
                throw .refused("\(trust ?? "the system") has no root certificate in PEM form\(own)")
            }
        #else
            throw .refused("https: needs a build with the trait TLS")
        #endif
    }

    package func login() throws(ManagementError) -> (user: String, password: String)? {
        guard let user else { return nil }
        let line = try passwordFile.map(secret)?.drop { $0 == "\u{FEFF}" }.prefix { !$0.isNewline }
        return (user, line.map(String.init) ?? password ?? "")
    }

    private func secret(in path: String) throws(ManagementError) -> String {
        do { try WholeFile(path).requirePrivate("the secret") } catch { throw .refused(error.description) }
        return try contents(of: path)
    }

    private func contents(of path: String) throws(ManagementError) -> String {
        do {
            return String(decoding: try WholeFile(path).contents(upTo: 4 << 20), as: UTF8.self)
        } catch {
            throw .refused("cannot read \(path): \(error)")
        }
    }
}
