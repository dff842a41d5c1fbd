/// The facts about the server's registrar that its contacts have shown.
struct RegistrarHabits: Hashable, Sendable {
    /// Whether the member gets the changes of contacts. In a federation, it gets only their syncs (UL-23).
    var sendsContacts = false
    /// Whether the server has a SIP address in its cluster, as the servers of a federation do.
    var mayBeFederated = false
    /// Nil until a contact of `mid_registrar` has been seen.
    var midRegistrar: MidRegistrar?
    /// Whether the ledger has all records of the server, because a snapshot has been compared with it.
    var hasBeenRead = false
}
