// The only place in which an entry becomes a removal although no server has sent one.

extension LedgerEntry {
    /// The reason why a record counts as ended.
    enum End {
        /// A later registration of the phone has replaced this contact (HE-8).
        case replaced(by: LedgerEntry)
        /// The server has a push contact under an earlier URI (HE-14).
        case outdatedCopy(of: LedgerEntry)
        /// The server that the operator has named as right lacks the record (HE-42).
        case ordered
    }

    func ended(_ end: End) -> LedgerEntry {
        var removal = self
        removal.state = .removed
        removal.isTimeout = false
        switch end {
        case .replaced(let later):
            removal.origin = later.origin
            removal.time = later.overruledAt
            removal.slack = 0
            removal.isFound = false
            removal.isOrdered = false
        case .outdatedCopy(let twin):
            removal.origin = twin.origin
            removal.isMissing = true
        case .ordered: break
        }
        return removal
    }
}
