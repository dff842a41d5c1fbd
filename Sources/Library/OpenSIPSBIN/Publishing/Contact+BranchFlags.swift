package import BINMessages
import BINWire

extension Contact {
    /// Drops the branch flags if they lack the form that a layout needs: names, or else bits.
    package mutating func fitBranchFlags(toNames needsNames: Bool) {
        let (hasNames, hasBits) = (!record.branchFlagNames.isEmpty, record.branchFlags != 0)
        if hasNames != hasBits, hasNames != needsNames { branchFlags = BranchFlags() }
    }
}
