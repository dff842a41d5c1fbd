import BINMessages
package import BINReplica
package import BINWire
import Phrases

extension RecordLister {
    /// Lists the records of the server, and passes them on as the sync that a member would get. No packet is sent.
    /// - Parameter complete: adds to a record what its list does not show.
    package func sync(
        _ subject: ReplicaChunks.Subject, in cluster: Int32, completing complete: (ClusterRecord) -> ClusterRecord,
        _ receive: (RawSpan, PacketHeader) -> Void
    ) async throws {
        let release = Release.known.last { $0 <= server.release ?? .newest } ?? .newest
        var contents = try ChunkContents(for: release)
        var packer = try SyncPacker(
            subject.capability,
            dataVersion: (subject == .contacts ? contents.contactVersion : contents.dialogVersion) ?? 0,
            for: release, routing: Routing(cluster: cluster, source: server.id ?? 1, destination: .max))
        var leftOut = 0
        func pass(_ packet: RawSpan) {
            if let header = try? PacketHeader(datagram: packet, framing: .v2_3) { receive(packet, header) }
        }
        func add(_ chunk: [UInt8]?) {
            guard let chunk, (try? packer.add(chunk, pass)) != nil else { return leftOut += 1 }
        }
        var aor: AddressOfRecord?
        try await forEachReplicated(subject) { record in
            switch complete(record) {
            case .contact(var contact):
                if contact.aor != aor {
                    add(try? contents.content(of: AoRRecord(contact.aor, label: contact.sentID.recordLabel)))
                }
                aor = contact.aor
                // Earlier releases send the flags as bits, which servers do not list.
                if release < Release(3, 6, 0) { contact.branchFlags.names = [] }
                add(try? contents.content(of: contact))
            case .dialog(let dialog):
                add(
                    try? contents.content(
                        of: dialog.state, texts: dialog.texts, variables: dialog.variables,
                        profiles: dialog.profileRecords))
            case .profile, .pipe: break
            }
        }
        try packer.end(pass)
        if leftOut > 0 { throw ServerFailure("\(leftOut.counted("record")) cannot be read") }
    }
}
