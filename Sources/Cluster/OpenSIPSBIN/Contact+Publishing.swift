import BINMember
public import BINMessages
import BINReplica
import BINWire

extension Contact {
    /// Creates a contact to publish. Its Call-ID follows from AoR and URI, so publishing it again extends it.
    /// - Parameters:
    ///   - aor: a URI such as `sip:alice@example.org`, which gets the form of the servers. Other names stay as they are.
    ///   - lifetime: counts from each time that the contact is published, unless `expires` is set later; nil for no end.
    public init(aor: String, uri: String, expiresIn lifetime: Duration?, table: String = "location") {
        let now = NodeClock.unixMilliseconds / 1000
        let expires = lifetime.map { now + UInt64(clamping: $0.wholeNanoseconds / 1_000_000_000) }
        self.init(AddressOfRecord(aor, domain: table), uri: uri, expires: expires ?? Self.permanent)
        callID = String(sentID.value, radix: 16) + AoRForms.ownCallIDSuffix
        userAgent = "opensips-bin"
        (cseq, lastModified) = (1, now)
        self.lifetime = expires.map { UInt32(clamping: $0 - now) } ?? 0
    }

    /// Lets the lifetime begin anew.
    mutating func renew(at now: UInt64) {
        guard case let seconds = lifetime, seconds > 0 else { return }
        (expires, lastModified) = (now + UInt64(seconds), now)
        lifetime = seconds
    }

    /// Returns why servers would drop the contact although they can read its packet.
    package func flaw(at now: UInt64) -> String? {
        if !isValid(at: now) { return "it has expired" }
        if expires > UInt64(Int32.max) + now { return "its lifetime has more than 31 bits" }
        if record.callID.isEmpty { return "its Call-ID is empty" }
        // Servers add 1 to the CSeq of an update.
        if cseq == .max { return "its CSeq is too high" }
        if PhoneAddress.isMalformed(aor.name) {
            return "its AoR is not a URI such as sip:alice@example.org; servers take escapes only for printable ASCII"
        }
        if !SIPSyntax.isURI(uri) { return "it is not a URI such as sip:alice@192.0.2.1" }
        if !record.received.isEmpty, !SIPSyntax.isURI(received) {
            return "'received' is not a URI such as sip:192.0.2.1:5060"
        }
        if !record.path.isEmpty, !SIPSyntax.isPath(path) {
            return "its path is not a list of URIs such as <sip:192.0.2.1;lr>"
        }
        return nil
    }
}
