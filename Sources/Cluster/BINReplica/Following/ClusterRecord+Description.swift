public import BINMessages
import BINWire

// The main fields of each record in one line, with control characters escaped.

extension ClusterRecord: CustomStringConvertible {
    /// The kind and the main fields in one line, with control characters escaped.
    public var description: String {
        switch self {
        case .contact(let contact): "contact \(contact)"
        case .dialog(let dialog): "dialog \(dialog)"
        case .profile(let count): "profile \(count)"
        case .pipe(let pipe): "pipe \(pipe)"
        }
    }
}

extension Contact: CustomStringConvertible {
    public var description: String { "\(aor.name) at \(uri)".printable }
}

extension Dialog: CustomStringConvertible {
    public var description: String { "\(callID) from \(fromURI) to \(toURI)".printable }
}

extension ProfileRecord: CustomStringConvertible {
    public var description: String { "\(profile)\(value.map { " \($0)" } ?? ""): \(total)".printable }
}

extension PipeRecord: CustomStringConvertible {
    public var description: String { "\(name): \(total), limit \(limit)".printable }
}
