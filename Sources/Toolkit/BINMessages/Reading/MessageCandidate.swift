package import BINWire

/// One way to read the packets of a capability and type: a message in one layout, or in several with the same fields.
///
/// Its functions hide the type of the message, so that one list can contain different messages. It is a class, so that
/// the interpreter can copy candidates cheaply for each packet.
package final class MessageCandidate: Sendable {
    package let name: StaticString
    let message: any Message.Type
    package let kind: MessageKind
    package let identity: MessageIdentity
    package let framing: Framing
    /// The releases that send this layout; empty for extensions of this package.
    package let releases: ReleaseSet
    /// The names of all layouts that have ``fields``, and the releases of each.
    package let layouts: [(name: String, releases: ReleaseSet)]
    package let fields: [FieldDeclaration]

    /// The names of integer values, by the ``FieldLabel/enumeration`` of their field.
    let cases: [UInt16: [Int64: String]]
    /// For a user's message, the candidate for packets of later versions. Its last field has the unknown bytes.
    let later: MessageCandidate?

    /// Whether the message is an extension of this package. Its senders can run beside servers of any release.
    package var isExtension: Bool { releases.isEmpty }

    /// Whether the message comes from a user's schema.
    package var isCustom: Bool { message == SchemaMessage.self }

    /// The releases that a sender of this message may run; all releases for an extension.
    let senderReleases: ReleaseSet

    package typealias Describing = @Sendable (RawSpan, Range<Int>, inout [FieldNode]) -> DescribedPart

    package let check: @Sendable (RawSpan, Range<Int>) -> Verdict
    let end: @Sendable (RawSpan, Range<Int>) throws(WireError) -> Int
    package let describe: Describing
    package let reencode: @Sendable (RawSpan, Range<Int>, inout PacketWriter) throws(WireError) -> Void
    let compose: @Sendable (any FieldSource, inout PacketWriter) throws(CompositionFailure) -> Void
    /// Appends a message with generated values to the packet that the writer has begun.
    package let fill: @Sendable (inout Filler, inout PacketWriter) throws(WireError) -> Void

    /// Creates a candidate for one layout of a message; nil if the layout does not have the message.
    convenience init?<M: Message>(_ message: M.Type, _ kind: MessageKind, in layout: M.Layout) {
        guard let identity = M.identity(in: layout) else { return nil }
        self.init(message, kind, in: layout, M.name, identity, Recorder.fields(of: M.self, in: layout))
    }

    init<M: Message>(
        _ message: M.Type, _ kind: MessageKind, in layout: M.Layout, _ name: StaticString, _ identity: MessageIdentity,
        _ fields: [FieldDeclaration], cases: [UInt16: [Int64: String]] = [:], later: MessageCandidate? = nil
    ) {
        self.cases = cases
        self.later = later
        self.name = name
        self.message = message
        self.kind = kind
        self.identity = identity
        self.framing = layout.framing
        self.releases = M.releases(in: layout)
        self.senderReleases = releases.isEmpty ? .all : releases
        self.layouts = [(M.layoutName(in: layout), releases)]
        self.fields = fields
        self.check = { bytes, range in
            guard let message = try? M(decoding: bytes, range: range, in: layout) else { return .fails }
            return message.isPlausible(in: layout, source: bytes) ? .fits : .fitsByLength
        }
        self.end = { bytes, range throws(WireError) in try M.end(in: bytes, range: range, layout) }
        self.describe = { bytes, range, nodes in M.describe(bytes, range, in: layout, appendingTo: &nodes) }
        self.compose = { source, writer throws(CompositionFailure) in
            var absent: Set<Int> = []
            while true {
                var message = M()
                var composer = Composer(source, absentRemainders: absent, cases: cases)
                do throws(WireError) {
                    try message.fields(&composer, in: layout)
                } catch {
                    if let remainder = composer.failedRemainder, absent.insert(remainder).inserted { continue }
                    throw CompositionFailure.noValue(field: composer.failedField ?? "?")
                }
                if let name = composer.finish() { throw CompositionFailure.noField(name) }
                do throws(WireError) {
                    try message.encode(from: composer.arena, in: layout, into: &writer)
                } catch {
                    throw CompositionFailure.wire(error)
                }
                return
            }
        }
        self.reencode = { bytes, range, writer throws(WireError) in
            var message = try M(decoding: bytes, range: range, in: layout)
            try message.encode(from: bytes, in: layout, into: &writer)
        }
        self.fill = { filler, writer throws(WireError) in
            var message = M()
            try message.fields(&filler, in: layout)
            try message.encode(from: filler.arena, in: layout, into: &writer)
        }
    }

    /// Creates a candidate that also covers the layouts of another one, whose fields are the same.
    private init(_ first: MessageCandidate, and second: MessageCandidate) {
        name = first.name
        message = first.message
        kind = first.kind
        identity = first.identity
        framing = first.framing
        releases = first.releases.union(second.releases)
        senderReleases = releases.isEmpty ? .all : releases
        layouts = first.layouts + second.layouts
        fields = first.fields
        cases = first.cases
        later = first.later
        check = first.check
        end = first.end
        describe = first.describe
        reencode = first.reencode
        compose = first.compose
        fill = first.fill
    }

    /// Returns one candidate for the layouts of both; nil if their packets differ.
    func joined(with other: MessageCandidate) -> MessageCandidate? {
        guard message == other.message, identity == other.identity, framing == other.framing, fields == other.fields
        else { return nil }
        return MessageCandidate(self, and: other)
    }

    package enum Verdict: Sendable {
        /// The message can be decoded to its last byte, and all values are plausible.
        case fits
        /// The message can be decoded to its last byte, but some values are implausible.
        case fitsByLength
        case fails
    }

    package struct DescribedPart: Sendable {
        /// The offset at which the last decoded field ends.
        package var end: Int
        package var error: WireError?
        package var failedField: StaticString?
    }

    /// Returns the names of the layouts that `releases` use, joined with `|`. If they use none of the candidates,
    /// returns all names.
    static func layoutName(of candidates: [MessageCandidate], for releases: ReleaseSet) -> String {
        let layouts = candidates.flatMap(\.layouts)
        let used = layouts.filter { $0.releases.overlaps(releases) }
        var names: [String] = []
        for layout in used.isEmpty ? layouts : used where !names.contains(layout.name) { names.append(layout.name) }
        return names.joined(separator: "|")
    }
}

extension [MessageCandidate] {
    /// Returns the candidate that reads an undeclared version of a user's message: that of the latest version before it.
    func reading(later version: Int16?, _ framing: Framing) -> MessageCandidate? {
        guard let version else { return nil }
        let earlier = filter { $0.framing == framing && $0.identity.version ?? .max < version }
        return earlier.max { $0.identity.version ?? 0 < $1.identity.version ?? 0 }?.later
    }
}
