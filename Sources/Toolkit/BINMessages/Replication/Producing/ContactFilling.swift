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
    /// Creates the record of a contact for a receiver. Throws if the receiver would refuse or misinterpret it.
    /// - Parameter texts: the texts of the contact. The names of URI parameters to match are added to them.
    init(
        _ contact: borrowing Contact, in layout: ContactLayout, _ release: Release, matching: ContactMatching,
        _ texts: inout TextArena
    ) throws(ProductionFailure) {
        try contact.check(in: layout, release)
        self = contact.record
        if contact.id == nil { contactID = contact.sentID.value }
        flags = contact.flags.intersection(.known(in: layout, release)).rawValue
        match = try ContactMatch(matching, in: layout, release, &texts)
    }
}

extension Contact {
    /// Throws an error if a receiver would refuse or misinterpret the contact.
    fileprivate borrowing func check(in layout: ContactLayout, _ release: Release) throws(ProductionFailure) {
        guard !record.domain.isEmpty else { throw .empty(field: "domain") }
        guard !record.aor.isEmpty else { throw .empty(field: "aor") }
        guard !record.contact.isEmpty else { throw .empty(field: "contact") }
        guard q >= -1, q <= 1000 else { throw .outOfRange(field: "q", value: Int64(q)) }
        if layout.hasFlagNames {
            guard !hasBadFlagName else { throw .badFlagName(texts[record.branchFlagNames]) }
            guard record.branchFlags == 0 || !record.branchFlagNames.isEmpty else { throw .branchFlagsWithoutNames }
        } else {
            guard record.branchFlags != 0 || record.branchFlagNames.isEmpty else { throw .branchFlagsWithoutBits }
        }
        guard !record.socket.isEmpty || release >= Release(2, 2, 3) else { throw .socketRequired(release) }
        try checkTexts()
    }

    private borrowing func checkTexts() throws(ProductionFailure) {
        if !isPlain || texts.count > 65535 {
            var record = record
            var strings: [(field: String, text: String)] = []
            record.forEachText { name, text in strings.append((name.description, texts[text])) }
            try TextArena.check(strings)
        }
        if hasUnreadableKeyValues || !KeyValues.isSingleString(record.keyValues, in: texts.span) {
            try checkKeyValues()
        }
    }

    @inline(never)
    private borrowing func checkKeyValues() throws(ProductionFailure) {
        // Key/values escape zero bytes.
        guard !keyValues.hasZeroByte else { throw .zeroByte(field: "kv") }
        try KeyValues.checkHarm(texts.bytes(of: record.keyValues))
    }
}

extension ContactMatch {
    /// Creates the match block. Its length fields contain zero bytes, so check `arena` for zero bytes before this call.
    init(
        _ matching: ContactMatching, in layout: ContactLayout, _ release: Release, _ arena: inout TextArena
    ) throws(ProductionFailure) {
        self.init()
        switch matching {
        case .receiverDefault: mode = -1
        case .uri: mode = 0
        case .uriAndCallID: mode = 1
        case .parameters(let names):
            guard layout.hasMatch else { throw .matchingNotInRelease(release) }
            guard names.count <= Int(ContactMatch.parameterLimit) else {
                throw .outOfRange(field: "matchCount", value: Int64(names.count))
            }
            try TextArena.check(names.map { ("matchParams", $0) })
            mode = 2
            parameters = arena.addList(names.map(\.utf8))
        }
    }
}
