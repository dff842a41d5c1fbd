import BINMessages
package import BINWire

/// Recognises well-formed packets that crash servers (DL-36, DL-37, RL-20, UL-49).
package struct CrashGuard: Sendable {
    package enum Verdict: Hashable, Sendable {
        case harmless
        /// The packet crashes servers if this profile has values, and no broadcast has shown whether it has.
        case unknown(profile: String)
        case refused(reason: String)
    }

    /// Whether each profile that servers broadcast has values.
    private var hasValues: [String: Bool] = [:]
    private var description = PacketDescription()
    private var interpreter = Interpreter()

    private static let profileLimit = 4096

    package init() {}

    /// Returns whether a packet has profile counters. Their verdict depends on what servers broadcast.
    package mutating func countsProfiles(_ packet: RawSpan, _ header: PacketHeader) -> Bool {
        read(packet, header) == .profileCounters
    }

    /// Learns the forms of profiles from a packet of a server.
    package mutating func learn(from packet: RawSpan, _ header: PacketHeader) {
        guard countsProfiles(packet, header) else { return }
        for (name, value) in counts(in: packet) where hasValues.count < Self.profileLimit && name.utf8.count <= 256 {
            hasValues[name] = value != nil
        }
    }

    package mutating func verdict(on packet: RawSpan, _ header: PacketHeader) -> Verdict {
        guard let kind = read(packet, header) else { return verdict(onMapsIn: packet, header) }
        for field in description.nodes where field.kind == .text && field.text.isEmpty {
            let name = field.name.description
            if name == "callid" || name == "pipeName" || (name == "value" && kind == .profileCounters) {
                return .refused(reason: "an empty \(name) crashes servers")
            }
        }
        guard kind == .profileCounters else { return .harmless }
        var verdict = Verdict.harmless
        for (name, value) in counts(in: packet) {
            let single = self.verdict(onProfile: name, hasValue: value != nil)
            if case .refused = single { return single }
            if single != .harmless { verdict = single }
        }
        return verdict
    }

    /// Returns whether servers have broadcast a profile.
    package func isShared(_ profile: String) -> Bool { hasValues[profile] != nil }

    package func verdict(onProfile name: String, hasValue: Bool) -> Verdict {
        switch (hasValues[name], hasValue) {
        case (true?, false): .refused(reason: "the profile '\(name)' has values; a count without one crashes servers")
        case (false?, true): .refused(reason: "the profile '\(name)' has no values; servers drop a count with one")
        // Servers broadcast each profile without values all the time, and the others only while they have calls.
        case (nil, false) where !hasValues.isEmpty:
            .refused(
                reason:
                    "the server shares no profile '\(name)' without values; if it has values, a count without one crashes servers"
            )
        case (nil, false): .unknown(profile: name)
        default: .harmless
        }
    }

    private mutating func verdict(onMapsIn packet: RawSpan, _ header: PacketHeader) -> Verdict {
        let whole = Text(0..<packet.byteCount)
        guard packet.contains(UInt8(ascii: "{"), in: whole) || packet.contains(UInt8(ascii: "["), in: whole) else {
            return .harmless
        }
        interpreter.interpret(packet, header, from: .unspecified, into: &description)
        for field in description.nodes where field.kind == .text && field.meaning == .keyValues {
            do { try KeyValues.checkHarm(packet.extracting(field.text.range)) } catch {
                return .refused(reason: "\(error)")
            }
        }
        return .harmless
    }

    /// Reads a packet of the modules `dialog` and `ratelimit` into ``description``. Returns nil for other packets.
    private mutating func read(_ packet: RawSpan, _ header: PacketHeader) -> MessageKind? {
        // Contacts come in bulk, so their first letter rules them out before a string is made.
        guard let name = try? header.capability.bytes(in: packet), !name.isEmpty,
            name.uint8(uncheckedAt: 0) != UInt8(ascii: "u"), let name = name.validatedString(),
            name.hasPrefix("dialog") || name.hasPrefix("ratelimit")
        else { return nil }
        interpreter.interpret(packet, header, from: .unspecified, into: &description)
        return description.candidate?.kind
    }

    private func counts(in packet: RawSpan) -> [(profile: String, value: Text?)] {
        var counts: [(profile: String, value: Text?)] = []
        for field in description.nodes where field.kind == .text {
            if field.name.description == "profileName" {
                counts.append((field.text.string(in: packet) ?? "", nil))
            } else if let last = counts.indices.last {
                counts[last].value = field.text
            }
        }
        return counts
    }
}
