extension ContactStore {
    /// An address of record in a list that is read in pages.
    package struct ListedAoR: Sendable {
        /// The position in the list. Stores with the same seed have the same order.
        package var position: UInt32
        package var aor: AoRHandle
    }

    /// The names of the contact tables, such as `location`.
    package var tables: [String] { domains.map { String(decoding: $0, as: UTF8.self) } }

    /// Returns a page of the addresses of record, in an order that does not change while records come and go.
    /// - Parameters:
    ///   - position: the position of the last address on the previous page; nil for the first page.
    ///   - limit: the length of the page. Addresses with the same position are never separated.
    ///   - word: a part of the name, or of the URI or Call-ID of a contact; nil for all.
    ///   - now: the time in seconds since 1970. Addresses without contacts that are registered then are left out.
    package func addresses(
        after position: UInt32?, limit: Int, containing word: SearchedText?, at now: UInt64
    ) -> [ListedAoR] {
        guard position != .max, limit > 0 else { return [] }
        let first = position.map { $0 + 1 } ?? 0
        /// The wanted entries of the index: their position in the upper half, their place in the lower half.
        var found: [UInt64] = []
        var pages = 0
        aors.forEachPage(from: first) { entries in
            pages += 1
            if let word, pages > ContactStore.searchedPages {
                found = entriesInMemoryOrder(containing: word, at: now).filter { $0 >> 32 >= first }.sorted()
                return false
            }
            found += entries.filter {
                $0 != 0 && $0 >> 32 >= first && isWanted(UInt32(truncatingIfNeeded: $0), word, now)
            }
            .sorted()
            return found.count < limit
        }
        if found.count > limit {
            let last = found[limit - 1] >> 32
            found.removeSubrange((found[limit...].firstIndex { $0 >> 32 != last } ?? found.endIndex)...)
        }
        return found.map { entry in
            ListedAoR(
                position: UInt32(truncatingIfNeeded: entry >> 32),
                aor: handle(aor: UInt32(truncatingIfNeeded: entry)))
        }
    }

    /// Like ``addresses(after:limit:containing:at:)``, but in an order that is the same in each process.
    /// - Parameter body: gets the position of each address, and returns whether to go on.
    package func forEachAddress(
        from position: UInt64, containing word: SearchedText?, at now: UInt64, _ body: (UInt64, AoRHandle) -> Bool
    ) {
        positions.forEach(from: position) { !isWanted($1, word, now) || body($0, handle(aor: $1)) }
    }

    /// The number of index pages after which a word counts as rare.
    private static let searchedPages = 64

    /// Returns the index entries of all addresses with a word. Reads the records in the order of the memory, which is much
    /// faster than the order of the index.
    private func entriesInMemoryOrder(containing word: SearchedText, at now: UInt64) -> [UInt64] {
        // One bit for each place at which an address of record begins.
        var places = [UInt64](repeating: 0, count: arena.reservedBytes / RecordArena.unit / 64 + 1)
        aors.forEach { places[Int($0 / 64)] |= 1 << UInt64($0 % 64) }
        var found: [UInt64] = []
        for (index, bits) in places.enumerated() {
            var rest = bits
            while rest != 0 {
                let place = UInt32(index * 64 + rest.trailingZeroBitCount)
                rest &= rest - 1
                if isWanted(place, word, now) { found.append(UInt64(hash(aor: place)) << 32 | UInt64(place)) }
            }
        }
        return found
    }

    /// Whether addresses of record have a domain. A server stores all of them with a domain or all without, so that one page
    /// of the index shows it.
    package var hasDomains: Bool {
        guard let sign = SearchedText("@") else { return false }
        var hasDomains = false
        aors.forEachPage(from: 0) { entries in
            let places = entries.filter { $0 != 0 }.map { UInt32(truncatingIfNeeded: $0) }
            hasDomains = places.contains { sign.isFound(in: AoRView(unchecked: arena.bytes(at: $0)).name) }
            return places.isEmpty
        }
        return hasDomains
    }

    private func isWanted(_ place: UInt32, _ word: SearchedText?, _ now: UInt64) -> Bool {
        let aor = AoRView(unchecked: arena.bytes(at: place))
        var isFound = word?.isFound(in: aor.name) ?? true
        var isRegistered = false
        var next = aor.firstContact
        while next != 0, !(isFound && isRegistered) {
            let contact = view(at: next)
            if contact.isValid(at: now) {
                isRegistered = true
                if let word, !isFound {
                    isFound = word.isFound(in: contact.uri) || word.isFound(in: contact.callID)
                }
            }
            next = arena.load32(next, ContactField.next)
        }
        return isFound && isRegistered
    }
}
