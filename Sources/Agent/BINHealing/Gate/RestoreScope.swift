/// The records that an agent gives back after a restart although no running server has them (HE-41).
package enum RestoreScope: String, CaseIterable, Sendable {
    case none
    /// Contacts that need no open connection, unless the server loads its contacts from SQL.
    case contacts
    /// All contacts and calls, also while the log of a peer cannot be read.
    case all
}
