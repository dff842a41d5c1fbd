import BINMessages
import BINWire

// These test cases request a sync to see whether the target stored a dialog.

extension ConformanceCase {
    static var dialogCases: [ConformanceCase] {
        [
            ConformanceCase(
                .dialogs, 1, ["CL-80", "DL-19"], sent: "*created* of a member",
                expected: "the next sync contains the dialog"
            ) { try await stores($0, state: 4) { [try $0.created(state: 4)] } },
            ConformanceCase(
                .dialogs, 2, ["DL-15", "DL-21"], sent: "*updated* of an unknown dialog",
                expected: "the next sync contains the dialog"
            ) { try await stores($0, state: 4) { [try $0.updated(state: 4)] } },
            ConformanceCase(
                .dialogs, 3, ["DL-15", "RX-33"], sent: "*updated* with state 4, then *created* with state 3",
                expected: "the next sync contains the dialog in state 4"
            ) { try await stores($0, state: 4) { [try $0.updated(state: 4), try $0.created(state: 3)] } },
            ConformanceCase(
                .dialogs, 4, ["DL-22"], sent: "*created*, then *deleted*",
                expected: "the next sync does not contain the dialog"
            ) { try await stores($0, state: nil) { [try $0.created(state: 4), try $0.deleted()] } },
            ConformanceCase(
                .dialogs, 5, ["CL-19", "RX-8"], sent: "*created* with an unknown node as its source",
                expected: "the next sync does not contain the dialog"
            ) { try await stores($0, state: nil) { [try $0.created(state: 4, from: 30_000)] } },
            ConformanceCase(
                .dialogs, 6, ["RX-22", "FR-31"], sent: "*created* with version 32767",
                expected: "the next sync does not contain the dialog"
            ) { conversation in
                let layout = DialogLayout.allCases.first { $0.releases.contains(conversation.target.release) }
                guard let layout, DialogCreated.reading(version: .max, in: layout) == nil else {
                    throw SkippedCase("this release accepts dialogs of any version")
                }
                return try await stores(conversation, state: nil) { dialog in
                    var packet = try dialog.created(state: 4)
                    (packet[8], packet[9]) = (0xFF, 0x7F)
                    return [packet]
                }
            },
        ]
    }

    static var hostileDialogCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 18, ["DL-27", "RX-33", "RX-3"], sent: "*created*, truncated after each byte of its fields",
                expected: "the next sync does not contain the dialog"
            ) { conversation in
                try await stores(conversation, state: nil) { dialog in
                    let packet = try dialog.created(state: 4)
                    let body = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3).bodyOffset
                    return (body..<(packet.count - 12)).map { (packet[..<$0] + packet.suffix(12)).withOwnLength() }
                }
            }
        ]
    }

    /// Sends packets about a new dialog, and looks for it in the next sync.
    /// - Parameter state: the expected state; nil if the sync must not contain the dialog.
    private static func stores(
        _ conversation: Conversation, state: Int32?, _ packets: (DialogMessages) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        let capability = CapabilityName.dialogs
        try conversation.requireVisibleData(of: capability)
        let dialog = try DialogMessages(conversation)
        try await conversation.deliver(try packets(dialog))
        let states = try dialog.states(in: try await conversation.data(of: capability))
        return .check(
            states == (state.map { [$0] } ?? []),
            states.isEmpty ? "not in the sync" : "in the sync, with state \(states)")
    }
}

private struct DialogMessages {
    private let callID: String
    private let socket: String
    private let messages: ModuleMessages<DialogLayout>
    private let now: Int32

    init(_ conversation: Conversation) throws {
        let target = conversation.target
        messages = try ModuleMessages(conversation)
        callID = "\(conversation.uniqueName())@192.0.2.1"
        socket = target.sipSocket ?? "udp:\(target.endpoint.host):5060"
        now = Int32(clamping: target.unixTime())
    }

    func created(state: Int32, from source: Int32? = nil) throws -> [UInt8] {
        var message = DialogCreated()
        var texts = TextArena()
        message.content = dialog(state, &texts)
        return try messages.packet(message, texts, from: source)
    }

    func updated(state: Int32) throws -> [UInt8] {
        var message = DialogUpdated()
        var texts = TextArena()
        message.content = dialog(state, &texts)
        return try messages.packet(message, texts)
    }

    func deleted() throws -> [UInt8] {
        var message = DialogDeleted()
        var texts = TextArena()
        message.callID = texts.add(callID)
        message.fromTag = texts.add("caller")
        message.toTag = texts.add("callee")
        message.hashID = 7
        return try messages.packet(message, texts)
    }

    /// Returns the state of each copy of the dialog in a sync.
    func states(in sync: [ReceivedPacket]) throws -> [Int32] {
        try messages.chunks(DialogSyncChunk.self, in: sync).compactMap { chunk, packet in
            packet.text(chunk.content.callID) == callID ? chunk.content.state : nil
        }
    }

    private func dialog(_ state: Int32, _ texts: inout TextArena) -> DialogState {
        var dialog = DialogState()
        dialog.callID = texts.add(callID)
        dialog.fromTag = texts.add("caller")
        dialog.toTag = texts.add("callee")
        dialog.fromURI = texts.add("sip:alice@192.0.2.1")
        dialog.toURI = texts.add("sip:bob@192.0.2.2")
        dialog.hashID = 7
        dialog.startTime = now
        dialog.state = state
        for leg in [\DialogState.caller, \DialogState.callee] {
            dialog[keyPath: leg].socket = texts.add(socket)
            dialog[keyPath: leg].cseq = texts.add("1")
            dialog[keyPath: leg].contact = texts.add("sip:192.0.2.1:5060")
        }
        dialog.timeout = now &+ 600
        return dialog
    }
}
