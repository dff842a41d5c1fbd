/// The facts about a server that its packets do not show. Each default is the cautious one.
package struct ServerTraits: Hashable, Sendable {
    /// The contacts that the server removes if they answer no pings.
    package enum PingedContacts: Hashable, Sendable {
        case none
        /// Those with this branch flag.
        case flagged(String)
        /// The name of the flag is unknown, so each flag may be meant.
        case anyFlagged
    }

    /// The module that takes the registrations.
    package enum Registrar: Hashable, Sendable {
        /// `registrar` without a limit of contacts.
        case plain
        /// `registrar` with a limit of contacts per AoR.
        case limited
        case midRegistrar
        case absent
        /// The configuration is not read completely, or a variable decides.
        case unknown

        /// The records that return if the setting `restore` is not set.
        ///
        /// A restored contact of a phone that has moved counts against a limit. One of `mid_registrar` can be unknown to the
        /// main registrar.
        package var defaultRestore: RestoreScope { self == .plain ? .contacts : .none }

        var mayLimitContacts: Bool { self != .plain && self != .absent }
    }

    package var registrar = Registrar.unknown
    package var pingedContacts = PingedContacts.anyFlagged
    /// Whether the server loads its contacts from SQL when it starts; nil if that is unknown.
    package var loadsContacts: Bool?
    /// Whether the server has `matching_mode` 1; nil if that is unknown.
    package var keepsTwins: Bool?
    /// Whether the host has each address on which the server listens; nil if that is unknown.
    package var hasAddresses: Bool?

    /// Whether the configuration names a federation, whose contacts are only compared.
    package var isFederated = false

    package init() {}
}
