/// A user as a person enters it: with or without `sip:` and domain, in upper or lower case.
package struct EnteredUser: Sendable {
    /// The name without scheme, as entered and in lower case.
    private let names: [String]
    /// The name without scheme and domain, in lower case.
    package let user: String

    package init(_ text: String) {
        let scheme = ["sip:", "sips:"].first { text.lowercased().hasPrefix($0) } ?? ""
        let name = String(text.dropFirst(scheme.count))
        names = [name, name.lowercased()]
        user = EnteredUser.withoutDomain(names[1])
    }

    /// The name as entered and, if that differs, in lower case.
    package var spellings: [String] { Set(names).sorted() }

    package var hasDomain: Bool { names[0].contains("@") }

    /// The addresses of record that the user has in most clusters. Looking them up is faster than to compare all addresses
    /// with ``has(_:)``.
    package var likelyNames: [String] { Set(names + names.map(EnteredUser.withoutDomain)).sorted() }

    /// Returns whether an address of record belongs to the user. If one of them has no domain, only the names must be equal,
    /// because only some clusters store domains.
    package func has(_ aor: String) -> Bool {
        let aor = aor.lowercased()
        return aor == names[1] || ((!hasDomain || !aor.contains("@")) && EnteredUser.withoutDomain(aor) == user)
    }

    private static func withoutDomain(_ name: String) -> String { String(name.prefix { $0 != "@" }) }
}
