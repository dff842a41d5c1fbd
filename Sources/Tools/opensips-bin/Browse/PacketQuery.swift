import BINAnalysis
import BINCapture
import BINMessages
import BINReplica
import BINWire

/// The packets that a user looks for: those that contain a text, or those that pass a filter such as `aor=alice`.
enum PacketQuery {
    case all
    case text(SearchedText)
    case filter(PacketFilter)

    init(_ text: String, catalogue: Catalogue) throws(PacketFilter.SyntaxError) {
        if text.contains(where: { "=<>~".contains($0) }) {
            self = .filter(try PacketFilter([text], catalogue: catalogue))
        } else {
            self = SearchedText(text).map { .text($0) } ?? .all
        }
    }

    /// - Parameter header: nil for bytes that break a framing rule.
    func matches(
        _ bytes: RawSpan, _ header: PacketHeader?, _ description: PacketDescription, from origin: PacketOrigin
    ) -> Bool {
        guard let header else {
            if case .all = self { return true }
            return false
        }
        return switch self {
        case .all: true
        case .text(let text): text.isFound(in: bytes) || text.isFound(in: description.message?.description ?? "")
        case .filter(let filter): filter.matches(bytes, header, description, at: origin.time)
        }
    }
}
