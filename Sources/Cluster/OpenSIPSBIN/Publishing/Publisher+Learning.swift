import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import BINWire
import Logging
import Scheduling

// What a program must know of the servers before it sends a contact.

extension Publisher {
    /// The newest release whose layout has branch flags as bits. Later ones read it.
    static let bitsRelease = Release(3, 5, 0)

    /// Finds out which servers take branch flags by name, if a contact has only names (UL-52).
    func learnReleases(for contacts: [Contact]) async {
        guard let contact = contacts.first(where: \.hasOnlyFlagNames) else { return }
        let unknown = receivers(of: .contact).filter { $0.peer.isServer && !knowsFlagForm(of: $0.peer.id) }
        // Like the change itself, this waits for a link that is broken for a moment.
        try? await deliver(to: unknown, skipsDown: true) { receiver in
            _ = try await within(self.options.timeout) {
                while (try? await self.learnRelease(of: receiver, with: contact)) == nil {
                    try await Task.wait(for: .milliseconds(500))
                }
            }
        }
    }

    private func knowsFlagForm(of id: Int32) -> Bool {
        let possible = follower.act { $0.releases.possible(on: id).releases }
        return Set(possible.map { ReplicationLayouts($0).contact?.hasFlagNames == true }).count <= 1
    }

    private func learnRelease(of receiver: Receiver, with contact: Contact) async throws {
        let id = receiver.peer.id
        for attempt in 0..<4 where !knowsFlagForm(of: id) {
            if attempt == 1 {
                // The sync of a server without records has no version. Its timer removes an AoR that stays empty.
                let contact = contact.spellings(usesDomains: follower.act { $0.aorForms?.usesDomains })[0]
                var producer = try ReplicationProducer(for: receiver.release, routing: receiver.routing)
                let packet = try producer.insert(AoRRecord(contact.aor, label: contact.sentID.recordLabel))
                try await node.send(packet, to: id)
            }
            try await Task.wait(for: .milliseconds(50 * attempt * attempt))
            try await source.peek(at: .contact, of: id) { [follower] bytes, header in
                follower.act { _ = $0.releases.release(of: id, bytes, header, looksCloser: false) }
            }
        }
    }

    /// Warns once of a name that has another form than those of the servers' own phones.
    func checkForm(of aor: String, usesDomains: Bool?) {
        guard let usesDomains, aor.utf8.contains(UInt8(ascii: "@")) != usesDomains,
            !hasWarned.act({ exchange(&$0, with: true) })
        else { return }
        let form = usesDomains ? "with a domain" : "without a domain"
        (options.logger ?? Logger(label: "opensips-bin")).warning(
            "the servers name phones \(form), and will not find '\(aor.printable)': write the AoR as sip:USER@DOMAIN")
    }
}
