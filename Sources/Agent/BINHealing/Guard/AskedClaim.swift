import BINWire

/// A claim as it travels in the request for a log (HE-50).
struct AskedClaim: Hashable, Sendable {
    /// The answer repeats this number.
    let number: Int32
    let claim: Claim
    /// The time of the first request. Only later knowledge can refute the claim.
    let since: ClusterTime

    /// The largest number in one request.
    static let limit = LedgerPage.answerLimit
    /// The number of bytes before the names.
    private static let headSize = 48

    /// Returns the bytes of as many claims as fit into a request.
    static func bytes(of claims: [AskedClaim]) -> [UInt8] {
        var bytes: [UInt8] = []
        for asked in claims {
            let key = asked.claim.key
            let names = [key.group.name, key.name, key.instance]
            guard names.reduce(bytes.count, { $0 + $1.count }) <= LedgerEntry.packetLimit else { continue }
            bytes.append(littleEndian: asked.number)
            bytes.append(littleEndian: Int32(key.group.kind.rawValue))
            bytes.append(littleEndian: Int32(asked.claim.stamp == nil ? 0 : 1))
            bytes.append(littleEndian: asked.claim.stamp ?? 0)
            bytes.append(littleEndian: asked.since)
            bytes.append(littleEndian: Int64(bitPattern: asked.claim.passage))
            for name in names { bytes.append(littleEndian: Int32(name.count)) }
            bytes += names.joined()
        }
        return bytes
    }

    /// Returns the claims in a request, up to the first damaged one. It skips kinds of a later version.
    static func list(in bytes: [UInt8]) -> [AskedClaim] {
        var claims: [AskedClaim] = []
        var rest = bytes.span.bytes
        while rest.byteCount >= headSize, claims.count < limit {
            let group = headSize + Int(rest.uint32(uncheckedAt: 36))
            let name = group + Int(rest.uint32(uncheckedAt: 40))
            let end = name + Int(rest.uint32(uncheckedAt: 44))
            guard end <= rest.byteCount else { break }
            if let kind = UInt8(exactly: rest.uint32(uncheckedAt: 4)).flatMap(RecordVersion.Kind.init) {
                let key = RecordVersion.Key(
                    group: .init(kind: kind, name: rest.extracting(headSize..<group).array),
                    name: rest.extracting(group..<name).array, instance: rest.extracting(name..<end).array)
                let stamp = rest.uint32(uncheckedAt: 8) == 0 ? nil : Int64(bitPattern: rest.uint64(uncheckedAt: 12))
                claims.append(
                    AskedClaim(
                        number: Int32(bitPattern: rest.uint32(uncheckedAt: 0)),
                        claim: Claim(key, stamp: stamp, passage: rest.uint64(uncheckedAt: 28)),
                        since: Int64(bitPattern: rest.uint64(uncheckedAt: 20))))
            }
            rest = rest.extracting(droppingFirst: end)
        }
        return claims
    }
}
