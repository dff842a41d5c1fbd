/// The place of a server's table `clusterer`, from its `db_url` and `db_table`.
package struct NodeTableAddress: Equatable, Sendable {
    package struct Login: Equatable, Sendable {
        package var user: String?
        package var password: String?
        package let host: String
        package var port: UInt16?
        package let database: String
    }

    package enum Database: Equatable, Sendable {
        case sqlite(file: String)
        case text(folder: String)
        case postgres(Login)
        case mysql(Login)
    }

    package let database: Database
    /// The name of the table. It is safe within SQL and within a path.
    package let name: String

    /// Returns nil for other databases, for relative paths, and for URLs with options or with a Unix socket.
    package init?(url: String, name: String) {
        let isPlain = name.utf8.allSatisfy { $0 < 0x80 } && name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
        guard isPlain, !name.isEmpty, let separator = url.firstRange(of: "://") else { return nil }
        let rest = url[separator.upperBound...]
        switch (url[..<separator.lowerBound], Login(rest)) {
        case ("sqlite", _) where rest.hasPrefix("/"): database = .sqlite(file: String(rest))
        case ("text", _) where rest.hasPrefix("/"): database = .text(folder: String(rest))
        case ("postgres", let login?): database = .postgres(login)
        case ("mysql", let login?): database = .mysql(login)
        default: return nil
        }
        self.name = name
    }
}

extension NodeTableAddress.Login {
    /// Parses `[USER[:PASSWORD]@]HOST[:PORT]/DATABASE`. A password can have any character.
    fileprivate init?(_ text: Substring) {
        let at = text.lastIndex(of: "@")
        let place = at.map { text[$0...].dropFirst() } ?? text
        let parts = place.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts.contains(""), !place.contains(where: "?(".contains) else { return nil }
        var host = parts[0]
        if let colon = host.lastIndex(of: ":"), !host.hasSuffix("]") {
            guard let port = UInt16(host[colon...].dropFirst()) else { return nil }
            self.port = port
            host = host[..<colon]
        }
        self.host = host.filter { !"[]".contains($0) }
        database = String(parts[1])
        let login = at.map { text[..<$0].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false) } ?? []
        user = login.first.map(String.init)
        password = login.dropFirst().first.map(String.init)
    }
}
