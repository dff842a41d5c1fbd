package import BINMessages
import BINReplica

/// An address of record that a program has written as a SIP URI, to leave its form to the servers (UL-51).
struct PhoneAddress {
    private let user: String
    private let domain: String

    /// Returns nil for a text that is not a URI with a user, such as a name in the form of the servers.
    init?(_ text: String) {
        guard Self.hasScheme(text), let (user, host) = SIPSyntax.userAndHost(of: text) else { return nil }
        (self.user, domain) = (user, host)
    }

    /// Returns whether a text begins like a URI, but a registrar would refuse it. No lookup could find its contacts.
    static func isMalformed(_ text: String) -> Bool { hasScheme(text) && PhoneAddress(text) == nil }

    private static func hasScheme(_ text: String) -> Bool {
        guard let colon = text.utf8.prefix(5).firstIndex(of: UInt8(ascii: ":")) else { return false }
        return ["sip", "sips"].contains(text[..<colon].lowercased())
    }

    /// Returns the names under which servers may look the phone up.
    /// - Parameter usesDomains: nil if that is unknown.
    func names(usesDomains: Bool?) -> [String] {
        (usesDomains == false ? [] : ["\(user)@\(domain)"]) + (usesDomains == true ? [] : [user])
    }

    /// Like ``names(usesDomains:)``, for a text of any form.
    static func names(of aor: String, usesDomains: Bool?) -> [String] {
        PhoneAddress(aor)?.names(usesDomains: usesDomains) ?? [aor]
    }
}

extension Contact {
    /// Returns the contact under each name by which servers may look it up.
    package func spellings(usesDomains: Bool?) -> [Contact] {
        guard let address = PhoneAddress(aor.name) else { return [self] }
        return address.names(usesDomains: usesDomains).enumerated().map { index, name in
            var contact = self
            contact.aor = AddressOfRecord(name, domain: aor.domain)
            // The id is the primary key in the database of a server.
            if index > 0 { contact.id = nil }
            return contact
        }
    }
}
