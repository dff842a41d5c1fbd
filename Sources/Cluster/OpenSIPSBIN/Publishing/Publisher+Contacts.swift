import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINWire

extension Publisher {
    private typealias Step = (action: ContactPublisher.Action, contact: Contact)

    enum Intent {
        case publish, hold, remove
    }

    /// The settings of one change. An agent has others for each program.
    struct Terms: Sendable {
        var tables: [String]
        var skipsDown: Bool
        var keeper: ContactKeeper?
    }

    /// The Unix time in seconds.
    static var now: UInt64 { NodeClock.unixMilliseconds / 1000 }

    func check(_ contacts: [Contact], tables: [String]? = nil) throws(ClusterError) {
        _ = try plan(contacts, removing: false, for: receivers(of: contacts), tables: tables ?? options.tables)
    }

    /// Returns the receivers, each with a release whose layout has the branch flags of the contacts.
    private func receivers(of contacts: [Contact]) -> [Receiver] {
        var receivers = receivers(of: .contact)
        guard contacts.contains(where: \.hasOnlyFlagBits) else { return receivers }
        for index in receivers.indices { receivers[index].release = min(receivers[index].release, Self.bitsRelease) }
        return receivers
    }

    func send(_ contacts: [Contact], as intent: Intent, _ terms: Terms? = nil) async throws(ClusterError) {
        await turns.take()
        defer { turns.pass() }
        if intent != .remove { await learnReleases(for: contacts) }
        guard intent == .remove else { return try await sendInTurn(contacts, as: intent, terms) }
        held.act { $0.remove(contacts) }
        do { try await sendInTurn(contacts, as: intent, terms) } catch {
            // An agent leaves the repetition to its programs.
            if terms == nil { held.act { $0.noteFailedRemoval(of: contacts, error, at: Self.now) } }
            throw error
        }
    }

    /// The caller must have the turn.
    func sendInTurn(_ contacts: [Contact], as intent: Intent, _ terms: Terms? = nil) async throws(ClusterError) {
        guard !Task.isCancelled else { throw .ended }
        let terms = terms ?? Terms(tables: options.tables, skipsDown: options.skipsDownServers)
        let receivers = receivers(of: contacts)
        let steps = try plan(contacts, removing: intent == .remove, for: receivers, tables: terms.tables)
        if intent != .remove { held.act { $0.note(contacts, holds: intent == .hold, at: Self.now) } }
        let gaps = follower.act { $0.gapCount(of: .contact) }
        async let kept: Void = keep(
            steps, in: receivers.filter(\.peer.isServer).map(\.release).max() ?? .newest, by: terms.keeper)
        var failure: ClusterError?
        let reached = SharedValue<[Int32]>([])
        do throws(ClusterError) {
            // A server gets the held contacts when it returns.
            try await deliver(to: receivers, skipsDown: terms.skipsDown || intent == .hold) {
                [node] receiver in
                do {
                    try await Self.packets(of: steps, receiver.release, receiver.routing) { packets in
                        var rest = packets[...]
                        try await node.sendPaced(&rest, to: receiver.peer.id)
                    }
                    try await node.confirmAll(of: receiver.peer.id)
                    reached.act { $0.append(receiver.peer.id) }
                } catch {
                    await node.abandonTransfer(to: receiver.peer.id)
                    throw error
                }
            }
        } catch {
            failure = error
        }
        await kept
        let releases = follower.act { $0.releases }
        await signalGuests(except: reached.act { $0 }, on: node) { @Sendable routing in
            guard let action = steps.last?.action, var contact = steps.last?.contact,
                var publisher = try? ContactPublisher(for: releases.safest(for: routing.destination), routing: routing)
            else { return nil }
            var packets: [[UInt8]] = []
            contact.branchFlags = BranchFlags()
            try? publisher.append(action, contact, to: &packets)
            return packets.first
        }
        // A server that was down all the time is not the one whose state the copy shows.
        let wasExpected =
            failure?.kind != .ended
            && !receivers.contains { $0.peer.isAlive && failure?.nodes.contains($0.peer.id) == true }
        if let keeper = terms.keeper {
            // The copy of an agent gets the change itself, also during a gap.
            if failure != nil { keeper.doubt() }
        } else if !wasExpected || follower.act({ $0.gapCount(of: .contact) }) != gaps {
            follower.act { $0.note(ClusterGap("published contacts may not have reached the servers"), in: [.contact]) }
        }
        if let failure { throw failure }
    }

    /// Applies the changes to the copy of this node.
    private func keep(_ steps: [Step], in release: Release, by keeper: ContactKeeper?) async {
        if let keeper { return (try? await Self.packets(of: steps, keeper.release, keeper.routing, keeper.keep)) ?? () }
        try? await Self.packets(of: steps, release, own) { packets in
            follower.act { $0.receive(own: packets, of: .contact, from: own.source, in: release) }
            await Task.yield()
        }
    }

    private static func packets(
        of steps: [Step], _ release: Release, _ routing: Routing, _ body: ([[UInt8]]) async throws -> Void
    ) async throws {
        var publisher = try ContactPublisher(for: release, routing: routing)
        let hasFlagNames = ReplicationLayouts(release).contact?.hasFlagNames == true
        var packets: [[UInt8]] = []
        for (action, var contact) in steps {
            // Only a guest can lack the form of the flags here, because the contacts were checked for each server.
            contact.fitBranchFlags(toNames: hasFlagNames)
            try publisher.append(action, contact, to: &packets)
            if packets.count >= 80 { try await body(exchange(&packets, with: [])) }
        }
        try await body(packets)
    }

    /// Decides what to send for each contact, and refuses what a server would ignore.
    private func plan(_ contacts: [Contact], removing: Bool, for receivers: [Receiver], tables: [String])
        throws(ClusterError) -> [Step]
    {
        try requireServer(of: .contact, among: receivers)
        let (store, lapsed, usesDomains, isCurrent) = follower.act {
            ($0.replica.contacts, $0.lapsed, $0.aorForms?.usesDomains, $0.gap(in: [.contact]) == nil)
        }
        let contacts = contacts.flatMap { contact in
            let wanted = contact.spellings(usesDomains: usesDomains)
            guard removing else { return wanted }
            // It may have been published under both names, before the servers showed their form.
            return contact.spellings(usesDomains: nil).filter { twin in
                wanted.contains { $0.aor == twin.aor } || store.siblings(of: twin).contains { $0.callID == twin.callID }
            }
        }
        let (tables, now) = (tables + store.tables, Self.now)
        var steps: [Step] = []
        var inserted = Set<ContactID>(minimumCapacity: contacts.count)
        steps.reserveCapacity(contacts.count)
        for var contact in store.narrowing(contacts, sparesEquivalents: false) {
            guard tables.contains(contact.aor.domain) else {
                throw Self.refusal(
                    contact, "the table '\(contact.aor.domain)' is unknown; name it in the option 'tables'")
            }
            let stored = store.siblings(of: contact).filter { $0.uri == contact.uri }
            let same = stored.first { $0.callID == contact.callID }
            if removing {
                // The stored Call-ID and CSeq make servers accept the removal, however they match contacts.
                for var meant in same.map({ [$0] }) ?? (stored.isEmpty ? [contact] : stored) {
                    if !stored.isEmpty { meant.matching = .uriAndCallID }
                    meant.branchFlags = BranchFlags()
                    steps.append((.delete, meant))
                }
                continue
            }
            contact.renew(at: now)
            checkForm(of: contact.aor.name, usesDomains: usesDomains)
            if let flaw = contact.flaw(at: now) { throw Self.refusal(contact, flaw) }
            if let same, same.cseq > contact.cseq {
                throw Self.refusal(contact, "its CSeq is below the stored \(same.cseq)")
            }
            let id = contact.sentID
            contact.id = id
            // Servers ignore the insert of a contact that they have, but insert the update of one that they lack.
            let isNew = isCurrent && stored.isEmpty && lapsed?.contains(contact) != true
            steps.append((isNew && inserted.insert(id).inserted ? .insert : .update, contact))
        }
        let servers = receivers.filter { $0.peer.isServer && ($0.peer.isAlive || !isCurrent) }
        for (release, group) in Dictionary(grouping: servers, by: \.release) {
            try checkLayout(of: steps, in: release, of: group.map(\.peer.id))
        }
        return steps
    }

    private func checkLayout(of steps: [Step], in release: Release, of nodes: [Int32]) throws(ClusterError) {
        guard var publisher = try? ContactPublisher(for: release, routing: own) else { return }
        for step in steps {
            do { try publisher.check(step.contact) } catch {
                let hint = error == .branchFlagsWithoutBits ? "; servers take names from 3.6 on" : ""
                throw Self.refusal(step.contact, "for node \(nodes[0]), \(error)\(hint)", nodes: nodes)
            }
        }
    }

    static func refusal(_ contact: Contact, _ reason: String, nodes: [Int32] = []) -> ClusterError {
        let name = "'\(contact.uri.prefix(200))' of '\(contact.aor.name.prefix(200))'"
        return ClusterError(.refused, "the contact \(name) is refused: \(reason)".printable, nodes: nodes)
    }
}
