/// The part of the healer that depends on the kind of a record.
protocol RecordPolicy: Sendable {
    /// The reason to report if a snapshot has contradicted an entry.
    var contradiction: Restraint { get }

    /// Returns the writes that give the server the state of an entry; nil if they could hit another record.
    func writes(for entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence) -> [Proposal
        .Part]?

    /// Returns a reason of this kind against a write.
    func objection(to entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> Restraint?

    /// Returns whether the own server's lack of a record can mean that it has ended.
    func canEndUnseen(_ entry: LedgerEntry, _ evidence: Evidence) -> Bool

    /// Returns whether the setting `restore` covers a record.
    func isRestorable(_ entry: LedgerEntry, _ evidence: Evidence) -> Bool

    /// Returns whether writing an entry takes something out of service.
    func takesAway(_ entry: LedgerEntry, _ ledger: Ledger) -> Bool

    /// Returns whether the servers' packets about a change can interfere with another entry of its group.
    func collides(_ change: LedgerEntry, with other: LedgerEntry) -> Bool
}

extension RecordVersion.Kind {
    /// Whether servers also change such records without a packet, so that only a snapshot can call for a write.
    var changesSilently: Bool { self == .gateway || self == .cache }

    var policy: any RecordPolicy {
        switch self {
        case .contact: ContactPolicy()
        case .dialog: CallPolicy()
        case .gateway: GatewayPolicy()
        case .cache: CachePolicy()
        }
    }
}
