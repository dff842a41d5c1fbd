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
    /// Creates a contact from a decoded record. Copies the part of `bytes` with the texts, but makes no strings.
    @inline(always)
    init(
        _ decoded: ContactRecord, hasID: Bool, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool
    ) throws(FieldFlaw) {
        guard !decoded.aor.isEmpty else { throw FieldFlaw(.wire(.valueOutOfRange), "aor") }
        var record = decoded
        record.serverID = 0
        record.match = ContactMatch()
        record.contactID = hasID ? ContactID(decoded.contactID).value : 0
        // The domain is the first text of every layout.
        let start = decoded.domain.offset
        var end = start
        var arePlain = true
        record.forEachText { _, text in
            guard !text.isEmpty else { return text = Text() }
            if !bytes.isPlain(text) { arePlain = false }
            end = max(end, text.offset &+ text.length)
            text.offset &-= start
        }
        if !arePlain, !exact { try decoded.checkTexts(in: bytes) }
        let matching = layout.hasMatch ? try ContactMatching(decoded.match, in: bytes) : .receiverDefault
        self.init(
            record, TextArena(bytes.extracting(Int(start)..<Int(end))), hasID: hasID, isPlain: arePlain,
            matching: matching)
    }

    init(_ message: ContactInsert, in layout: ContactLayout, _ bytes: RawSpan, exact: Bool) throws(FieldFlaw) {
        try self.init(message.record, hasID: layout.hasContactIDInInsert, in: layout, bytes, exact: exact)
    }
}

extension ContactRecord {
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
            matching: layout.hasMatch ? try ContactMatching(message.match, in: bytes) : .receiverDefault)
    }
}

extension ContactMatching {
    /// Converts a received match block. Throws if the mode is unknown (UL-7).
    init(_ match: ContactMatch, in bytes: RawSpan) throws(FieldFlaw) {
        switch match.mode {
        case -1: self = .receiverDefault
        case 0: self = .uri
        case 1: self = .uriAndCallID
        case 2:
            let texts: [Text]
            do throws(WireError) {
                texts = try match.parameters.texts(in: bytes)
            } catch {
                throw FieldFlaw(.wire(error.code), "matchParams")
            }
            var names: [String] = []
            for text in texts { names.append(try text.owned(in: bytes, "matchParams", names.count)) }
            self = .parameters(names)
        default: throw FieldFlaw(.wire(.valueOutOfRange), "matchMode")
        }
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
