public import BINCapture
public import BINWire

/// A part of a capture that could not be used.
public struct CaptureProblem: Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable {
        /// Bytes are missing from the capture or were skipped.
        case notice(CaptureNotice)
        /// Bytes violate a framing rule.
        case refused(WireError)
        /// An envelope (Spec/extensions/deflate.md) cannot be inflated.
        case unreadableEnvelope(WireError)
    }

    public var kind: Kind
    /// When and on which connection the problem occurred.
    public var origin: PacketOrigin

    public var description: String {
        let reason =
            switch kind {
            case .notice(let notice): "\(notice)"
            case .refused(let error): "skipped bytes that are not a packet: \(error)"
            case .unreadableEnvelope(let error): "skipped an envelope that cannot be opened: \(error)"
            }
        return "\(origin.source) → \(origin.destination): \(reason)"
    }
}

/// The problems found in one pass through a capture. Only the first 1000 are kept, but all are counted.
public struct CaptureProblems: Hashable, Sendable {
    public private(set) var first: [CaptureProblem] = []
    /// The number of all problems, including those not kept.
    public private(set) var count = 0

    mutating func append(_ kind: CaptureProblem.Kind, _ origin: PacketOrigin) {
        count += 1
        if first.count < 1000 { first.append(CaptureProblem(kind: kind, origin: origin)) }
    }
}

/// A packet sink that collects problems. It opens envelopes, and applies the packets inside one by one.
protocol CollectingSink: PacketSink {
    var problems: CaptureProblems { get set }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin)
}

extension CollectingSink {
    public mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard Envelope.isEnvelope(header, bytes) else { return apply(bytes, header, from: origin) }
        var opener = EnvelopeOpener()
        do throws(WireError) {
            try opener.open(bytes, header) { apply($0, $1, from: origin) }
        } catch {
            problems.append(.unreadableEnvelope(error), origin)
        }
    }

    public mutating func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
    ) { problems.append(.refused(error), origin) }

    public mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        problems.append(.notice(notice), origin)
    }
}
