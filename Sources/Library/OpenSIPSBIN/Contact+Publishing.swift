import BINMember
public import BINMessages
import BINWire

extension Contact {
    /// Creates a contact to publish. Its Call-ID follows from AoR and URI, so publishing it again refreshes it.
    /// - Parameters:
    ///   - aor: the user, or `user@domain` if the servers use domains.
    ///   - lifetime: nil for a permanent contact.
    public init(aor: String, uri: String, expiresIn lifetime: Duration?, table: String = "location") {
        let now = NodeClock.unixMilliseconds / 1000
        let expires = lifetime.map { now + UInt64(clamping: $0.wholeNanoseconds / 1_000_000_000) }
        self.init(AddressOfRecord(aor, domain: table), uri: uri, expires: expires ?? Self.permanent)
        callID = "\(String(sentID.value, radix: 16))@opensips-bin"
        userAgent = "opensips-bin"
        (cseq, lastModified) = (1, now)
    }

    /// Returns why servers would drop the contact although they can read its packet.
    func flaw(at now: UInt64) -> String? {
        if !isValid(at: now) { return "it has expired" }
        if expires > UInt64(Int32.max) + now { return "its lifetime has more than 31 bits" }
        if record.callID.isEmpty { return "its Call-ID is empty" }
        if !Self.isURI(uri) { return "it is not a URI such as sip:alice@192.0.2.1" }
        if !record.received.isEmpty, !Self.isURI(received) {
            return "'received' is not a URI such as sip:192.0.2.1:5060"
        }
        if !record.path.isEmpty, !Self.isURI(String(path.drop { $0 != "<" }.dropFirst().prefix { $0 != ">" })) {
            return "its path does not begin with a URI such as <sip:192.0.2.1;lr>"
        }
        return nil
    }

    /// Returns whether a text has the scheme, host and port that a server needs to parse it.
    private static func isURI(_ text: String) -> Bool {
        let (bytes, colon) = (Array(text.utf8), UInt8(ascii: ":"))
        guard bytes.allSatisfy({ $0 > 0x20 }), let end = bytes.firstIndex(of: colon) else { return false }
        let scheme = bytes[..<end].lazy.map { $0 | 0x20 }
        var rest = bytes[(end + 1)...]
        guard scheme.elementsEqual("sip".utf8) || scheme.elementsEqual("sips".utf8) else {
            return scheme.elementsEqual("tel".utf8) && !rest.isEmpty
        }
        if let sign = rest.firstIndex(of: UInt8(ascii: "@")) {
            guard sign > rest.startIndex, !rest[..<sign].contains(where: { $0 == 0x5B || $0 == 0x5D }) else {
                return false
            }
            rest = rest[(sign + 1)...]
        }
        rest = rest.prefix { $0 != UInt8(ascii: ";") && $0 != UInt8(ascii: "?") }
        if let last = rest.lastIndex(of: colon), rest.last != UInt8(ascii: "]") {
            let port = rest[(last + 1)...]
            guard port.first ?? 0 >= 0x30, UInt16(String(decoding: port, as: UTF8.self)) != nil else { return false }
            rest = rest[..<last]
        }
        if rest.first == UInt8(ascii: "["), rest.last == UInt8(ascii: "]") {
            return IPAddress(String(decoding: rest.dropFirst().dropLast(), as: UTF8.self)) != nil
        }
        return !rest.isEmpty
            && rest.allSatisfy {
                (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20) || "-._".utf8.contains($0)
            }
    }
}
