package import BINMessages
package import BINWire

/// The limits of a dialog that comes from the list of a server. A packet with the whole dialog removes them.
package struct DialogListing: Sendable {
    /// The callee of one branch of a forked call.
    package struct Branch: Sendable {
        package var tag: Text
        package var leg: DialogLeg

        package init(tag: Text, leg: DialogLeg) { (self.tag, self.leg) = (tag, leg) }
    }

    /// Whether the list has the variables and profiles.
    package var hasContext = false
    /// Whether the bits of all script flags are known.
    package var hasUserFlags = false
    /// The names of the script flags, if the list has them.
    package var flagNames: String?
    /// All branches of a forked call; empty if there is one. Their texts are in those of the dialog.
    package var branches: [Branch] = []
    /// Whether the list does not show which branch answered (MI-13). The dialog then has no To tag.
    package var isUndecided = false

    package init() {}
}

extension Dialog {
    package init(
        _ state: DialogState, texts: [UInt8], bucket: UInt32, variables: [DialogText.Record], links: [ProfileLink],
        _ listing: DialogListing
    ) {
        self.init(state, texts: texts, sender: 0, bucket: bucket)
        (self.variables, self.links, self.listing) = (variables, links, listing)
    }

    /// The names of all script flags in a list, if the bit of one is unknown.
    package var flagsWithoutBits: String? { listing?.hasUserFlags == false ? listing?.flagNames : nil }

    /// Whether a list has several branches that may have answered.
    package var isUndecided: Bool { listing?.isUndecided == true }

    /// Takes the branch that answered in another copy of the call. Returns false if the copy is of another call.
    package mutating func takeBranch(of other: Dialog) -> Bool {
        let tag = other.bytes(other.state.toTag)
        guard !other.isUndecided, bytes(state.fromTag) == other.bytes(other.state.fromTag) else { return false }
        guard let branch = listing?.branches.first(where: { bytes($0.tag) == tag }) else {
            return bytes(state.toTag) == tag
        }
        (state.toTag, state.callee) = (branch.tag, branch.leg)
        listing?.isUndecided = false
        return true
    }
}
