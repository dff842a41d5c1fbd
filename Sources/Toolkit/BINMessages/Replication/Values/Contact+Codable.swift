import BINWire

extension Contact: Codable {
    private struct Fields: Codable {
        var table, aor, uri, callID, userAgent, path, attributes, received, instance, socket, keyValues: String
        var id: UInt64?
        var expires, lastModified: UInt64
        var q, cseq, flags, methods, branchFlagBits: Int32
        var branchFlags: [String]
        var matching: ContactMatching?
        var hasUnreadableKeyValues: Bool?
    }

    public init(from decoder: any Swift.Decoder) throws {
        let fields = try Fields(from: decoder)
        self.init(AddressOfRecord(fields.aor, domain: fields.table), uri: fields.uri, expires: fields.expires)
        (callID, userAgent, path, attributes) = (fields.callID, fields.userAgent, fields.path, fields.attributes)
        (received, instance, socket) = (fields.received, fields.instance, fields.socket)
        (q, cseq, lastModified) = (fields.q, fields.cseq, fields.lastModified)
        id = fields.id.map { ContactID($0) }
        flags = ContactFlags(rawValue: fields.flags)
        methods = SIPMethods(rawValue: fields.methods)
        branchFlags = BranchFlags(bits: fields.branchFlagBits, names: fields.branchFlags)
        matching = fields.matching ?? .receiverDefault
        let text = fields.keyValues.wireBytes
        keyValues = unsafe KeyValues(received: text.span.bytes)
        if hasUnreadableKeyValues, fields.hasUnreadableKeyValues != true {
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "keyValues is not a flat JSON object"))
        }
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        try Fields(
            table: aor.domain, aor: aor.name, uri: uri, callID: callID, userAgent: userAgent, path: path,
            attributes: attributes, received: received, instance: instance, socket: socket, keyValues: keyValues.text,
            id: id?.value, expires: expires, lastModified: lastModified, q: q, cseq: cseq, flags: flags.rawValue,
            methods: methods.rawValue, branchFlagBits: branchFlags.bits, branchFlags: branchFlags.names,
            matching: matching == .receiverDefault ? nil : matching,
            hasUnreadableKeyValues: hasUnreadableKeyValues ? true : nil
        ).encode(to: encoder)
    }
}
