import BINMessages
package import BINReplica
package import BINWire
import ManagementProtocol

extension Server {
    /// Lists the records of the server, and passes them on as the sync that a member would get. No packet is sent.
    /// - Returns: the number of records that no packet can represent.
    package func sync(
        _ subject: ReplicaChunks.Subject, in cluster: Int32, within timeout: Duration,
        _ receive: (RawSpan, PacketHeader) -> Void
    ) async throws -> Int {
        let release = Release.known.last { $0 <= self.release ?? .newest } ?? .newest
        var contents = try ChunkContents(for: release)
        var packer = try SyncPacker(
            subject.capability,
            dataVersion: (subject == .contacts ? contents.contactVersion : contents.dialogVersion) ?? 0,
            for: release, routing: Routing(cluster: cluster, source: id ?? 1, destination: .max))
        var leftOut = 0
        func pass(_ packet: RawSpan) {
            if let header = try? PacketHeader(datagram: packet, framing: .v2_3) { receive(packet, header) }
        }
        func add(_ chunk: [UInt8]?) {
            guard let chunk, (try? packer.add(chunk, pass)) != nil else { return leftOut += 1 }
        }
        switch subject {
        case .contacts:
            var aor: AddressOfRecord?
            try await client.forEachContact(within: timeout) { contact in
                if contact.aor != aor {
                    add(try? contents.content(of: AoRRecord(contact.aor, label: contact.sentID.recordLabel)))
                }
                aor = contact.aor
                var contact = contact
                // Earlier releases send the flags as bits, which servers do not list.
                if release < Release(3, 6, 0) { contact.branchFlags = BranchFlags() }
                add(try? contents.content(of: contact))
                return true
            }
        case .dialogs:
            try await client.forEachDialog(within: timeout) { dialog in
                if dialog.isAnswered {
                    add(try? contents.content(of: dialog.state, texts: dialog.texts, variables: [], profiles: []))
                }
                return true
            }
        }
        try packer.end(pass)
        return leftOut
    }
}
