import BINWire
import Phrases

/// The numbers and some names of the records that we, or older servers, cannot read completely.
package struct UnusualRecords: Hashable, Sendable {
    package enum Trait: Hashable, Sendable {
        /// The key/values of a contact cannot be read (UL-53).
        case unreadableContact
        /// Variables or profiles of a call cannot be read (DL-47).
        case unreadableCall
        /// A call has a Boolean variable, at which older servers stop reading (DL-48).
        case booleanVariable
    }

    package struct Tally: Hashable, Sendable {
        package fileprivate(set) var count = 0
        /// The first few addresses of record or Call-IDs in alphabetical order, so that each survey names the same ones.
        package fileprivate(set) var names: [String] = []
    }

    private var tallies: [Trait: Tally] = [:]

    private static let nameLimit = 3
    /// The longest name, in Unicode scalars.
    private static let lengthLimit = 96

    package init() {}

    /// The records with a trait; nil if there are none.
    package subscript(trait: Trait) -> Tally? { tallies[trait] }

    package mutating func add(_ trait: Trait, named name: String) {
        var tally = tallies[trait] ?? Tally()
        let names = Set(tally.names + [String(name.unicodeScalars.prefix(Self.lengthLimit))])
        tally.count += 1
        tally.names = Array(names.sorted().prefix(Self.nameLimit))
        tallies[trait] = tally
    }

    package mutating func note(_ dialog: Dialog) {
        if !dialog.isReadable { add(.unreadableCall, named: dialog.callID) }
        if dialog.hasBooleanVariable { add(.booleanVariable, named: dialog.callID) }
    }

    /// Adds the records of another source. Both may have seen the same records, so the larger number counts.
    package mutating func merge(_ other: UnusualRecords) {
        tallies.merge(other.tallies) { $0.count >= $1.count ? $0 : $1 }
    }
}

extension UnusualRecords.Trait {
    /// Returns a clause that counts and names the records, such as `the key/values of 1 contact cannot be read: alice`.
    package func describe(_ tally: UnusualRecords.Tally) -> String {
        let names =
            tally.names.map(\.printable).joined(separator: ", ") + (tally.count > tally.names.count ? ", …" : "")
        return switch self {
        case .unreadableContact: "the key/values of \(tally.count.counted("contact")) cannot be read: \(names)"
        case .unreadableCall: "variables or profiles of \(tally.count.counted("call")) cannot be read: \(names)"
        case .booleanVariable: "Boolean variables are in \(tally.count.counted("call")): \(names)"
        }
    }
}
