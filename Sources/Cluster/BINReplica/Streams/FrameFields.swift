import BINMessages
import BINWire

// The records in a frame (PG-9). Numbers are little-endian, and each text and list has its length before it.

extension DialogState {
    fileprivate static var numbers: [WritableKeyPath<DialogState, Int32>] {
        [
            \.hashID, \.startTime, \.state, \.userFlags, \.moduleFlags, \.flags, \.optionsPingInterval,
            \.reInvitePingInterval, \.timeout, \.caller.generatedCSeq, \.callee.generatedCSeq,
        ]
    }

    fileprivate static var texts: [WritableKeyPath<DialogState, Text>] {
        [
            \.callID, \.fromTag, \.toTag, \.fromURI, \.toURI, \.mangledFromURI, \.mangledToURI, \.onAnswerRoute,
            \.onTimeoutRoute, \.onHangupRoute, \.caller.socket, \.caller.cseq, \.caller.routeSet, \.caller.contact,
            \.caller.receivedSDP, \.caller.sentSDP, \.caller.advertisedContact, \.callee.socket, \.callee.cseq,
            \.callee.routeSet, \.callee.contact, \.callee.receivedSDP, \.callee.sentSDP, \.callee.advertisedContact,
        ]
    }
}

extension ProfileLink {
    /// The suffix of the entry that has the unreadable text of the profiles. Released programs expect no further field.
    fileprivate static let unreadableSuffix = "?"
}

extension ContactRecord {
    /// Calls `body` with each text that a frame has. Released programs read exactly these twelve.
    @inline(__always)
    fileprivate mutating func forEachFramedText(_ body: (inout Text) -> Void) {
        var count = 0
        forEachText { _, text in
            if count < 12 { body(&text) }
            count += 1
        }
    }
}

extension [UInt8] {
    @inline(__always)
    mutating func put(_ number: some FixedWidthInteger) {
        unsafe Swift.withUnsafeBytes(of: number.littleEndian) { unsafe append(contentsOf: $0) }
    }

    private mutating func put(count: Int) { put(UInt32(truncatingIfNeeded: count)) }

    mutating func put(bytes: some Collection<UInt8>) {
        put(count: bytes.count)
        append(contentsOf: bytes)
    }

    mutating func put(text: String) { put(bytes: text.wireBytes) }

    mutating func put(_ record: ClusterRecord) {
        switch record {
        case .contact(let contact): put(contact)
        case .dialog(let dialog): put(dialog)
        case .profile(let count):
            put(UInt8(2))
            put(text: count.profile)
            put(UInt8(count.value == nil ? 0 : 1))
            put(text: count.value ?? "")
            put(count.total, count.nodes, count.time)
        case .pipe(let pipe):
            put(UInt8(3))
            put(text: pipe.name)
            for number in [pipe.algorithm.rawValue, pipe.limit, pipe.flags.rawValue] { put(number) }
            put(pipe.total, pipe.nodes, pipe.time)
        }
    }

    private mutating func put(_ total: Int, _ nodes: [Int32: Int], _ time: ReplicaTime) {
        put(Int64(total))
        put(count: nodes.count)
        for (node, count) in nodes.sorted(by: { $0.key < $1.key }) {
            put(node)
            put(Int64(count))
        }
        put(time.milliseconds)
    }

    private mutating func put(_ contact: Contact) {
        var (record, texts) = (contact.record, contact.texts)
        put(UInt8(0))
        put(UInt8(contact.id == nil ? 0 : 1))
        put(record.contactID)
        put(record.expires)
        put(record.lastModified)
        put(contact.lifetime)
        put(record.q)
        put(record.cseq)
        put(record.flags)
        put(record.branchFlags)
        put(record.methods)
        record.forEachFramedText { text in
            put(text.length)
            unsafe texts.bytes(of: text).withUnsafeBytes { unsafe append(contentsOf: $0) }
        }
        switch contact.matching {
        case .receiverDefault: put(UInt8(0))
        case .uri: put(UInt8(1))
        case .uriAndCallID: put(UInt8(2))
        case .parameters(let names):
            put(UInt8(3))
            put(count: names.count)
            for name in names { put(text: name) }
        }
    }

    private mutating func put(_ dialog: Dialog) {
        put(UInt8(1))
        put(dialog.sender)
        put(dialog.bucket)
        for path in DialogState.numbers { put(dialog.state[keyPath: path]) }
        for path in DialogState.texts { put(bytes: dialog.bytes(dialog.state[keyPath: path])) }
        put(count: dialog.variables.count)
        for variable in dialog.variables {
            put(bytes: variable.name)
            put(variable.type)
            put(bytes: variable.value)
        }
        var links = dialog.links
        if !dialog.unreadableProfiles.isEmpty {
            let text = String(wire: dialog.unreadableProfiles)
            links.append(ProfileLink(profile: "", suffix: ProfileLink.unreadableSuffix, value: text))
        }
        put(count: links.count)
        for link in links { for text in [link.profile, link.suffix, link.value] { put(text: text) } }
    }
}

/// Reads the fields of one frame. Missing ones read as zero or empty, and mark the frame as damaged.
struct FrameReader {
    let bytes: [UInt8]
    private(set) var position: Int
    private let end: Int
    private(set) var isDamaged = false

    init(_ bytes: [UInt8], _ range: Range<Int>) {
        (self.bytes, position, end) = (bytes, range.lowerBound, range.upperBound)
    }

    @inline(__always)
    private mutating func range(_ count: Int) -> Range<Int> {
        if count > end - position { (isDamaged, position) = (true, end) }
        guard !isDamaged else { return end..<end }
        position += count
        return position - count..<position
    }

    @inline(__always)
    mutating func number<Number: FixedWidthInteger & BitwiseCopyable>() -> Number {
        let range = range(MemoryLayout<Number>.size)
        guard !range.isEmpty else { return 0 }
        return Number(
            littleEndian: unsafe bytes.span.bytes.unsafeLoadUnaligned(fromByteOffset: range.lowerBound, as: Number.self)
        )
    }

    mutating func time() -> ReplicaTime { ReplicaTime(milliseconds: number()) }
    mutating func string() -> String { String(wire: text()) }

    private mutating func textRange() -> Range<Int> { range(Int(number() as UInt32)) }
    private mutating func text() -> [UInt8] { Array(bytes[textRange()]) }

    private mutating func list<Item>(_ read: (inout FrameReader) -> Item) -> [Item] {
        var (items, count) = ([Item](), number() as UInt32)
        while count > 0, !isDamaged {
            items.append(read(&self))
            count -= 1
        }
        return items
    }

    private mutating func nodes() -> [Int32: Int] {
        Dictionary(list { ($0.number() as Int32, $0.number() as Int) }) { first, _ in first }
    }

    mutating func record() -> ClusterRecord? {
        let record: ClusterRecord?
        switch number() as UInt8 {
        case 0: record = .contact(contact())
        case 1: record = .dialog(dialog())
        case 2:
            let (name, hasValue, value) = (string(), number() as UInt8 != 0, string())
            record = .profile(
                ProfileRecord(
                    profile: name, value: hasValue ? value : nil, total: number(), nodes: nodes(), time: time()))
        case 3:
            let (name, algorithm) = (string(), PipeAlgorithm(rawValue: number()) ?? .none)
            record = .pipe(
                PipeRecord(
                    name: name, algorithm: algorithm, limit: number(), flags: PipeFlags(rawValue: number()),
                    total: number(), nodes: nodes(), time: time()))
        default: (record, isDamaged) = (nil, true)
        }
        return isDamaged ? nil : record
    }

    private mutating func contact() -> Contact {
        var (record, texts) = (ContactRecord(), TextArena(capacity: min(end - position, 512)))
        let hasID = number() as UInt8 != 0
        (record.contactID, record.expires, record.lastModified) = (number(), number(), number())
        let lifetime: UInt32 = number()
        (record.q, record.cseq, record.flags) = (number(), number(), number())
        (record.branchFlags, record.methods) = (number(), number())
        let all = bytes
        record.forEachFramedText { text in
            let range = textRange()
            if !range.isEmpty { text = unsafe texts.add(all.span.bytes.extracting(range)) }
        }
        let matching: ContactMatching =
            switch number() as UInt8 {
            case 1: .uri
            case 2: .uriAndCallID
            case 3: .parameters(list { $0.string() })
            default: .receiverDefault
            }
        let isPlain = texts.isPlain(Text(0..<texts.count))
        var contact = Contact(record, texts, hasID: hasID, isPlain: isPlain, matching: matching)
        contact.lifetime = lifetime
        return contact
    }

    private mutating func dialog() -> Dialog {
        var (state, texts) = (DialogState(), TextArena())
        let (sender, bucket) = (number() as Int32, number() as UInt32)
        for path in DialogState.numbers { state[keyPath: path] = number() }
        for path in DialogState.texts { state[keyPath: path] = texts.add(text()) }
        var dialog = Dialog(state, texts: texts.bytes, sender: sender, bucket: bucket)
        dialog.variables = list { DialogText.Record(name: $0.text(), type: $0.number(), value: $0.text()) }
        dialog.links = list { ProfileLink(profile: $0.string(), suffix: $0.string(), value: $0.string()) }
        if dialog.links.last?.suffix == ProfileLink.unreadableSuffix {
            dialog.unreadableProfiles = dialog.links.removeLast().value.wireBytes
        }
        return dialog
    }
}
