import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import Scheduling

extension Publisher {
    private var linkedServers: [Roster.Peer] { source.roster.servers(of: CapabilityName.contacts).filter(\.isLinked) }

    /// Renews the held contacts until the task is cancelled.
    func renewContacts() async {
        while (try? await Task.wait(for: .milliseconds(250))) != nil {
            // No removal can come between the choice of the contacts and their packets.
            await turns.take()
            defer { turns.pass() }
            compareHeldContacts()
            if case let removals = held.act({ $0.dueRemovals(at: Self.now) }), !removals.isEmpty,
                (try? await sendInTurn(removals, as: .remove)) != nil
            {
                held.act { $0.remove(removals) }
            }
            let linked = Set(linkedServers.filter(\.isSettled).map(\.id))
            let due = held.act { $0.due(linked: linked, at: Self.now) }
            guard !due.isEmpty else { continue }
            await learnReleases(for: due)
            // One that is refused now, as after a REGISTER with its Call-ID, must not hold up the others.
            let (good, refused) = splitByAcceptance(due)
            let isSent = good.isEmpty ? true : (try? await sendInTurn(good, as: .hold)) != nil
            held.act { $0.repeatSoon(isSent ? refused : due, at: Self.now) }
        }
    }

    private func compareHeldContacts() {
        guard let gaps = follower.act({ $0.hasRead(.contact) ? $0.gapCount(of: .contact) : nil }),
            case let unchecked = held.act({ $0.unchecked(afterGaps: gaps) }), !unchecked.isEmpty
        else { return }
        let (store, usesDomains) = follower.act { ($0.replica.contacts, $0.aorForms?.usesDomains) }
        let lost = unchecked.filter { contact in
            contact.spellings(usesDomains: usesDomains).contains { meant in
                !store.siblings(of: meant).contains { $0.uri == meant.uri }
            }
        }
        held.act { $0.repeatSoon(lost, at: Self.now) }
    }

    private func splitByAcceptance(_ contacts: [Contact]) -> (good: [Contact], refused: [Contact]) {
        if (try? check(contacts)) != nil { return (contacts, []) }
        let groups = Dictionary(grouping: contacts) { (try? check([$0])) != nil }
        return (groups[true] ?? [], groups[false] ?? [])
    }

    /// Removes the held contacts from the servers that answer in time.
    func releaseContacts() async {
        let contacts = held.act { $0.all }
        guard !contacts.isEmpty, !linkedServers.isEmpty else { return }
        _ = try? await within(HeldContacts.releaseTime) { try await self.send(contacts, as: .remove) }
    }
}
