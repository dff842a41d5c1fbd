import BINReplica

/// The rules for the states of gateways. ``GatewayWatch`` finds the changes of operators.
struct GatewayPolicy: RecordPolicy {
    var contradiction: Restraint { .operatorChange }

    func writes(for entry: LedgerEntry, _: RepairQueue.Item, _: Ledger, _ evidence: Evidence) -> [Proposal.Part]? {
        Gateway.set(by: entry.version.packet).map {
            [Proposal.Part(source: entry.version, packets: evidence.packets.packets(setting: $0))]
        }
    }

    /// A reload leaves no trace in a log. So a snapshot must have shown the difference.
    func objection(to _: LedgerEntry, _ cause: RepairQueue.Item, _: Ledger, _: Evidence) -> Restraint? {
        cause.isShown ? nil : .operatorChange
    }

    func canEndUnseen(_: LedgerEntry, _: Evidence) -> Bool { true }

    func isRestorable(_: LedgerEntry, _: Evidence) -> Bool { false }

    func takesAway(_ entry: LedgerEntry, _: Ledger) -> Bool {
        entry.state == .live && entry.version.gatewayState != .working
    }

    func collides(_: LedgerEntry, with _: LedgerEntry) -> Bool { false }
}
