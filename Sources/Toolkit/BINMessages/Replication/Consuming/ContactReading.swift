import BINWire

// With `exact`, texts that are not UTF-8 keep their bytes. Otherwise they are errors.

extension AddressOfRecord {
    init(_ name: Text, domain: Text, in bytes: RawSpan, exact: Bool) throws(FieldFlaw) {
        guard !name.isEmpty else { throw FieldFlaw(.wire(.valueOutOfRange), "aor") }
        self.init(
            try name.owned(in: bytes, "aor", exact: exact), domain: try domain.owned(in: bytes, "domain", exact: exact))
    }

    init(_ message: AoRDelete, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool) throws(FieldFlaw) {
        try self.init(message.aor, domain: message.domain, in: bytes, exact: exact)
    }
}

extension AoRRecord {
    /// Creates the record of a received AoR. Throws if a label is out of range (RX-30).
    init(_ message: AoRInsert, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool) throws(FieldFlaw) {
        self.init(
            try AddressOfRecord(message.aor, domain: message.domain, in: bytes, exact: exact),
            label: layout.hasLabels ? UInt32(bitPattern: message.label) : nil)
        if layout.hasLabels {
            guard let next = UInt16(exactly: message.nextContactLabel), next <= AoRRecord.labelLimit else {
                throw FieldFlaw(.wire(.valueOutOfRange), "nextClabel")
            }
            nextContactLabel = next
        }
        if layout.hasAoRKeyValues { keyValues = try KeyValues(message.keyValues, in: bytes) }
    }
}

extension Contact {
    /// Becomes the contact of a record that has passed ``ContactRecord/check()``. It makes no strings.
    /// - Parameter part: the bytes from `start` on that have the texts. The contact shares their memory.
    @inline(never)
    mutating func read(
        _ decoded: borrowing ContactRecord, hasID: Bool, _ bytes: RawSpan, keeping part: [UInt8], from start: Int = 0,
        exact: Bool
    ) throws(FieldFlaw) {
        let isPlain = assign(decoded, hasID: hasID, keeping: part, from: start)
        if !isPlain, !exact { try decoded.checkTexts(in: bytes) }
        if decoded.match.mode != -1 { matching = try ContactMatching(decoded.match, in: bytes) }
        normalize()
    }

    /// Creates the contact of a sync chunk. It copies only the chunk, because a packet has a hundred.
    init(_ chunk: ContactSyncChunk, at place: Range<Int>, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool)
        throws(FieldFlaw)
    {
        try chunk.contact.record.check()
        self.init()
        try read(
            chunk.contact.record, hasID: layout.hasContactIDInInsert, bytes, keeping: bytes.extracting(place).array,
            from: place.lowerBound, exact: exact)
    }
}

extension ContactRecord {
    /// Throws an error if the AoR is empty, or the mode of the match block is unknown (UL-7).
    @inline(always)
    func check() throws(FieldFlaw) {
        guard !aor.isEmpty else { throw FieldFlaw(.wire(.valueOutOfRange), "aor") }
        guard (-1...2).contains(match.mode) else { throw FieldFlaw(.wire(.valueOutOfRange), "matchMode") }
    }

    /// Throws an error for the first text that is not UTF-8. Key/values may have any bytes (UL-12).
    fileprivate func checkTexts(in bytes: RawSpan) throws(FieldFlaw) {
        var record = self
        record.keyValues = Text()
        var invalid: StaticString?
        record.forEachText { name, text in
            if invalid == nil, !text.isEmpty, text.string(in: bytes) == nil { invalid = name }
        }
        if let invalid { throw FieldFlaw(.notUTF8, invalid) }
    }
}

extension ContactKey {
    init(_ message: ContactDelete, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool) throws(FieldFlaw) {
        self.init(
            try AddressOfRecord(message.aor, domain: message.domain, in: bytes, exact: exact),
            uri: try message.contact.owned(in: bytes, "contact", exact: exact),
            callID: try message.callID.owned(in: bytes, "callid", exact: exact),
            cseq: message.cseq,
            matching: try ContactMatching(message.match, in: bytes))
    }
}

extension ContactMatching {
    /// Converts a received match block. Throws if the mode is unknown (UL-7).
    @inline(always)
    init(_ match: ContactMatch, in bytes: RawSpan) throws(FieldFlaw) {
        switch match.mode {
        case -1: self = .receiverDefault
        case 0: self = .uri
        case 1: self = .uriAndCallID
        case 2: self = .parameters(try Self.names(match.parameters, in: bytes))
        default: throw FieldFlaw(.wire(.valueOutOfRange), "matchMode")
        }
    }

    private static func names(_ list: TextList, in bytes: RawSpan) throws(FieldFlaw) -> [String] {
        let texts: [Text]
        do throws(WireError) { texts = try list.texts(in: bytes) } catch {
            throw FieldFlaw(.wire(error.code), "matchParams")
        }
        var names: [String] = []
        for text in texts { names.append(try text.owned(in: bytes, "matchParams", names.count)) }
        return names
    }
}

extension KeyValues {
    fileprivate init(_ text: Text, in bytes: RawSpan) throws(FieldFlaw) {
        guard !text.isEmpty else {
            self.init()
            return
        }
        guard let map = try? text.bytes(in: bytes) else { throw FieldFlaw(.wire(.textOutsideSource), "kv") }
        self.init(received: map)
    }
}
