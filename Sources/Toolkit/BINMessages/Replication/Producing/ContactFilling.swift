import BINWire

extension AddressOfRecord {
    /// Throws an error if receivers would drop the AoR (UL-26, UL-29).
    func check() throws(ProductionFailure) {
        guard !domain.isEmpty else { throw .empty(field: "domain") }
        guard !name.isEmpty else { throw .empty(field: "aor") }
    }
}

extension AoRInsert {
    /// Fills the fields from `record`, and copies its texts to `arena`.
    mutating func fill(_ record: AoRRecord, _ arena: inout TextArena) throws(ProductionFailure) {
        try record.aor.check()
        guard record.nextContactLabel <= AoRRecord.labelLimit else {
            throw .outOfRange(field: "nextClabel", value: Int64(record.nextContactLabel))
        }
        domain = arena.add(record.aor.domain)
        aor = arena.add(record.aor.name)
        label = Int32(bitPattern: record.label)
        nextContactLabel = Int32(record.nextContactLabel)
        keyValues = arena.add(record.keyValues)
        if !arena.isClean {
            try TextArena.check([("domain", record.aor.domain), ("aor", record.aor.name)])
        }
        guard !record.keyValues.hasZeroByte else { throw .zeroByte(field: "kv") }
        try KeyValues.checkHarm(arena.bytes(of: keyValues))
    }
}

extension ContactRecord {
    /// Becomes the record of a contact for a receiver. Throws if the receiver would refuse or misinterpret it.
    @inline(always)
    mutating func fill(_ contact: borrowing Contact, in layout: ContactLayout, _ release: Release)
        throws(ProductionFailure)
    {
        try contact.check(in: layout, release)
        self = contact.record
        contactID = contact.sentIDValue
        flags = contact.flags.intersection(.known(in: layout, release)).rawValue
    }
}

extension Contact {
    /// Throws an error if a receiver would refuse or misinterpret the contact.
    @inline(always)
    fileprivate borrowing func check(in layout: ContactLayout, _ release: Release) throws(ProductionFailure) {
        guard !record.domain.isEmpty else { throw .empty(field: "domain") }
        guard !record.aor.isEmpty else { throw .empty(field: "aor") }
        guard !record.contact.isEmpty else { throw .empty(field: "contact") }
        guard q >= -1, q <= 1000 else { throw .outOfRange(field: "q", value: Int64(q)) }
        if layout.hasFlagNames {
            guard !traits.hasBadFlagName else { throw .badFlagName(texts[record.branchFlagNames]) }
            guard record.branchFlags == 0 || !record.branchFlagNames.isEmpty else { throw .branchFlagsWithoutNames }
        } else {
            guard record.branchFlags != 0 || record.branchFlagNames.isEmpty else { throw .branchFlagsWithoutBits }
        }
        guard !record.socket.isEmpty || release >= Release(2, 2, 3) else { throw .socketRequired(release) }
        if !traits.isPlain || storage.texts.count > 65535 { try checkTexts() }
        if !record.keyValues.isEmpty, !traits.hasSimpleKeyValues { try checkKeyValues() }
    }

    @inline(never)
    private borrowing func checkTexts() throws(ProductionFailure) {
        var record = record
        var strings: [(field: String, text: String)] = []
        record.forEachText { name, text in strings.append((name.description, texts[text])) }
        try TextArena.check(strings)
    }

    @inline(never)
    private borrowing func checkKeyValues() throws(ProductionFailure) {
        guard hasUnreadableKeyValues || !hasSingleString else { return }
        // Key/values escape zero bytes.
        guard !keyValues.hasZeroByte else { throw .zeroByte(field: "kv") }
        let texts = texts
        try KeyValues.checkHarm(texts.bytes(of: record.keyValues))
    }
}

extension ContactMatch {
    /// Creates the match block. Its length fields contain zero bytes, so check `arena` for zero bytes before this call.
    @inline(always)
    init(
        _ matching: ContactMatching, in layout: ContactLayout, _ release: Release, _ arena: inout TextArena
    ) throws(ProductionFailure) {
        self.init()
        switch matching {
        case .receiverDefault: mode = -1
        case .uri: mode = 0
        case .uriAndCallID: mode = 1
        case .parameters(let names):
            mode = 2
            parameters = try Self.add(names, to: &arena, in: layout, release)
        }
    }

    private static func add(_ names: [String], to arena: inout TextArena, in layout: ContactLayout, _ release: Release)
        throws(ProductionFailure) -> TextList
    {
        guard layout.hasMatch else { throw .matchingNotInRelease(release) }
        guard names.count <= Int(parameterLimit) else {
            throw .outOfRange(field: "matchCount", value: Int64(names.count))
        }
        try TextArena.check(names.map { ("matchParams", $0) })
        return arena.addList(names.map(\.utf8))
    }
}
