import BINFormats
import BINMessages
import BINWire
import OpenSIPSBIN

/// The error of a task.
struct Failure: Error {
    /// The values of `osbin_code`.
    enum Code: Int32 {
        case again = -1, invalid = -2, unavailable = -3, refused = -4, notConfirmed = -5, stale = -6, ended = -7,
            malformed = -8, forked = -9
    }

    let code: Code
    let message: String
    private var details: [(name: String, value: JSONValue)] = []

    init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }

    init(_ error: any Error) {
        switch error {
        case let failure as Failure: self = failure
        case let error as ClusterError:
            let code: Code =
                switch error.kind {
                case .invalidSetting: .invalid
                case .unavailable: .unavailable
                case .refused: .refused
                case .notConfirmed: .notConfirmed
                case .stale: .stale
                case .ended: .ended
                }
            self.init(code, error.description)
            details = [("nodes", .array(error.nodes.map { .of($0) }))]
        case let error as DecodingFailure:
            self.init(.malformed, error.description)
            details = [
                ("reason", .string(error.reason.name)), ("offset", .of(error.offset)),
                ("field", error.field.map { .string($0) } ?? .null),
            ]
        case let error as WireError:
            self.init(.malformed, error.description)
            details = [("reason", .string(error.code.rawValue)), ("offset", .of(error.offset))]
        case is CancellationError: self = .left
        default: self.init(.invalid, "\(error)")
        }
    }

    static let left = Failure(.ended, "the cluster was left")
    static let forked = Failure(
        .forked, "the library was in use before a fork, so its threads are missing in this process")

    var record: JSONValue { .object([("message", .string(message))] + details) }
}
