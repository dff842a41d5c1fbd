import BINMessages
import BINWire

/// The sources of a contact's texts: the packet for new texts, the contact's old record for unchanged ones.
struct ContactTexts {
    /// The position of each text in the packet or in the old record, in the order of ``ContactText``.
    private(set) var places = ContactRecord.OwnTexts(repeating: Text())
    /// One bit per text: 1 if the text comes from the old record of the contact, 0 if it comes from the packet.
    private var kept: UInt16 = 0
    /// The numbers among the ``SharedTexts``. A shared text has no position.
    private var sharedUserAgent: UInt16 = 0
    private var sharedSocket: UInt16 = 0

    init() {}

    init(_ record: borrowing ContactRecord) {
        var record = copy record
        record.forEachOwnText { index, text in places[index] = text }
    }

    subscript(text: ContactText) -> Text {
        get { places[text.rawValue] }
        set { places[text.rawValue] = newValue }
    }

    /// Takes a text from `older`, the old record of the contact, instead of the packet.
    mutating func keep(_ text: ContactText, of older: RawSpan) { keep(at: text.rawValue, of: older) }

    mutating func keep(at text: Int, of older: RawSpan) {
        var start = ContactField.texts
        for index in 0..<text { start += Int(older.uint16(uncheckedAt: ContactField.lengths + 2 * index)) }
        let length = older.uint16(uncheckedAt: ContactField.lengths + 2 * text)
        places[text] = Text(offset: UInt32(start), length: UInt32(length))
        kept |= 1 << UInt16(text)
        switch ContactText(rawValue: text) {
        case .userAgent: sharedUserAgent = older.uint16(uncheckedAt: ContactField.sharedUserAgent)
        case .socket: sharedSocket = older.uint16(uncheckedAt: ContactField.sharedSocket)
        default: break
        }
    }

    /// Returns these texts with numbers in place of the new ones that many contacts have.
    func sharing(in shared: inout SharedTexts, packet: RawSpan) -> ContactTexts {
        var texts = self
        if let number = texts.move(.userAgent, to: &shared, packet) { texts.sharedUserAgent = number }
        if let number = texts.move(.socket, to: &shared, packet) { texts.sharedSocket = number }
        return texts
    }

    private mutating func move(_ text: ContactText, to shared: inout SharedTexts, _ packet: RawSpan) -> UInt16? {
        guard self[text].length > 0, kept >> UInt16(text.rawValue) & 1 == 0 else { return nil }
        let start = Int(self[text].offset)
        let number = shared.share(packet.extracting(start..<start + Int(self[text].length)))
        guard number != 0 else { return nil }
        self[text] = Text()
        return number
    }

    var size: Int {
        var size = 0
        for index in 0..<ContactText.count { size += Int(places[index].length) }
        return size
    }

    /// Writes the lengths and texts of a contact to its record.
    func write(
        to record: UnsafeMutableRawBufferPointer, packet: UnsafeRawBufferPointer, older: UnsafeRawBufferPointer
    ) {
        func store(_ value: UInt16, _ offset: Int) {
            unsafe record.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt16.self)
        }
        store(sharedUserAgent, ContactField.sharedUserAgent)
        store(sharedSocket, ContactField.sharedSocket)
        var position = ContactField.texts
        for index in 0..<ContactText.count {
            let text = places[index]
            let length = Int(text.length)
            store(UInt16(truncatingIfNeeded: length), ContactField.lengths + 2 * index)
            guard length > 0 else { continue }
            let source = unsafe kept >> UInt16(index) & 1 == 1 ? older : packet
            let start = Int(text.offset)
            unsafe UnsafeMutableRawBufferPointer(rebasing: record[position..<(position + length)]).copyMemory(
                from: UnsafeRawBufferPointer(rebasing: source[start..<(start + length)]))
            position += length
        }
    }
}
