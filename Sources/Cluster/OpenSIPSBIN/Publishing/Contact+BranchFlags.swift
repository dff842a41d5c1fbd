package import BINMessages
import BINWire

extension Contact {
    var hasOnlyFlagNames: Bool { !record.branchFlagNames.isEmpty && record.branchFlags == 0 }
    var hasOnlyFlagBits: Bool { record.branchFlagNames.isEmpty && record.branchFlags != 0 }

    /// Drops the branch flags if they lack the form that a layout needs: names, or else bits.
    package mutating func fitBranchFlags(toNames needsNames: Bool) {
        if needsNames ? hasOnlyFlagBits : hasOnlyFlagNames { branchFlags = BranchFlags() }
    }
}
