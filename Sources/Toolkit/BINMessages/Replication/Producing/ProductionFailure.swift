public import BINWire

/// The reason why a value cannot be encoded for a peer.
public enum ProductionFailure: Error, Hashable, Sendable {
    /// The library does not know the layouts of this release.
    case unknownRelease(Release)
    /// A cluster or node id below 1, which receivers refuse (RX-24).
    case badRouting(Routing)
    /// The release does not have this message.
    case notInRelease(String, Release)
    /// A required field is empty.
    case empty(field: String)
    /// A text contains a zero byte, at which servers would cut it off.
    case zeroByte(field: String)
    /// A text is longer than 65,535 bytes.
    case textTooLong(field: String, length: Int)
    case outOfRange(field: String, value: Int64)
    /// A flag name is empty or contains a space.
    case badFlagName(String)
    /// The receiver expects branch flags as bits (up to 3.5), but the contact has only names.
    case branchFlagsWithoutBits
    /// The receiver expects branch flags as names (3.6 and later), but the contact has only bits.
    case branchFlagsWithoutNames
    /// The receiver (before 3.1.3) cannot look up contacts by URI parameters and might change another contact.
    case matchingNotInRelease(Release)
    /// The receiver refuses contacts without a socket (2.1, 2.2.0–2.2.2; UL-14).
    case socketRequired(Release)
    /// The value does not fit into the largest packet that the receiver accepts, and must not be shortened (UL-27).
    case packetTooLong(maximum: Int)
    /// The value violates another rule of the wire format.
    case wire(WireError)

    /// Precedes a key in the field of ``outOfRange(field:value:)``, if its value must be a text.
    static let keyPrefix = "kv."

    init(_ error: WireError, maximum: Int) {
        self = error.code == .packetFull ? .packetTooLong(maximum: maximum) : .wire(error)
    }
}

extension ProductionFailure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unknownRelease(let release): "release \(release) is unknown"
        case .badRouting(let routing):
            "cluster \(routing.cluster), source \(routing.source), destination \(routing.destination): ids must be above 0"
        case .notInRelease(let what, let release): "OpenSIPS \(release) does not support \(what)"
        case .empty(let field): "\(field) must not be empty"
        case .zeroByte(let field): "\(field) has a zero byte"
        case .textTooLong(let field, let length): "\(field) has \(length) bytes, at most 65535 are possible"
        case .outOfRange(let field, _) where field.hasPrefix(Self.keyPrefix):
            "the key '\(field.dropFirst(Self.keyPrefix.count))' needs a text, because a number there crashes servers"
        case .outOfRange(let field, let value): "\(value) is out of range for \(field)"
        case .badFlagName(let name): "'\(name)' is not a valid flag name: it is empty or has a space"
        case .branchFlagsWithoutBits: "the receiver expects branch flags as bits, but the contact has only names"
        case .branchFlagsWithoutNames: "the receiver expects branch flags as names, but the contact has only bits"
        case .matchingNotInRelease(let release): "OpenSIPS \(release) cannot match contacts by URI parameters"
        case .socketRequired(let release): "OpenSIPS \(release) refuses a contact without a socket"
        case .packetTooLong(let maximum): "the message does not fit into a packet of \(maximum) bytes"
        case .wire(let error): "\(error)"
        }
    }
}
