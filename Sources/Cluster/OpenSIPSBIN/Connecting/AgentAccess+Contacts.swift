import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINTransport
import Logging
import ManagementProtocol
import NIOHTTP1
import Scheduling

extension AgentAccess {
    func send(_ contacts: [Contact], as intent: Publisher.Intent) async throws(ClusterError) {
        await turns.contacts.take()
        defer { turns.contacts.pass() }
        try await sendInTurn(contacts, as: intent)
    }

    func check(_ contacts: [Contact]) async throws(ClusterError) {
        for piece in try contacts.pieces() { try await write(piece, as: .publish, onlyChecking: true) }
    }

    private func sendInTurn(_ contacts: [Contact], as intent: Publisher.Intent) async throws(ClusterError) {
        guard intent == .remove else { return try await deliver(contacts, as: intent) }
        held.act { $0.remove(contacts) }
        do { try await deliver(contacts, as: .remove) } catch {
            held.act { $0.noteFailedRemoval(of: contacts, error, at: Publisher.now) }
            throw error
        }
    }

    private func deliver(_ contacts: [Contact], as intent: Publisher.Intent) async throws(ClusterError) {
        let pieces = try contacts.pieces()
        if pieces.count > 1, intent != .remove { try await check(contacts) }
        var failure: ClusterError?
        for piece in pieces {
            do { try await write(piece, as: intent) } catch {
                guard error.kind == .notConfirmed else { throw error }
                failure = error
            }
        }
        if intent != .remove { held.act { $0.note(contacts, holds: intent == .hold, at: Publisher.now) } }
        guard let failure else { return }
        if intent != .remove { held.act { $0.repeatSoon(contacts, at: Publisher.now) } }
        throw failure
    }

    private func write(_ frames: [UInt8], as intent: Publisher.Intent, onlyChecking: Bool = false)
        async throws(ClusterError)
    {
        var request = AgentRequest(
            intent == .remove ? .DELETE : .PUT, ProgramRoute.published,
            [
                "tables": options.tables.joined(separator: ","), "check": onlyChecking ? "1" : nil,
                "skips-down": options.skipsDownServers || intent == .hold ? "1" : nil,
                "domains": usesDomains.act { $0 }.map { $0 ? "1" : "0" },
            ])
        (request.body, request.type, request.patience) = (frames, ProgramRoute.frames, Self.writingTime)
        if case .bool(let form)? = try await spreader.write(request)["domains"] { usesDomains.act { $0 = form } }
    }

    /// Renews the held contacts until the task is cancelled.
    func renewContacts() async {
        var epochs: Set<Int32> = []
        while (try? await Task.wait(for: .milliseconds(500))) != nil {
            await repeatRemovals()
            guard held.act({ !$0.isEmpty }) else { continue }
            let answer = try? await object(AgentRequest(.GET, ProgramRoute.cluster, ["epochs": "1"]))
            epochs = answer?["epochs"]?.array.map { Set($0.compactMap(\.int32)) } ?? epochs
            await turns.contacts.take()
            defer { turns.contacts.pass() }
            await renew(held.act { [epochs] in $0.due(linked: epochs, at: Publisher.now) })
        }
    }

    private func repeatRemovals() async {
        await turns.contacts.take()
        defer { turns.contacts.pass() }
        guard case let due = held.act({ $0.dueRemovals(at: Publisher.now) }), !due.isEmpty else { return }
        if (try? await deliver(due, as: .remove)) != nil { held.act { $0.remove(due) } }
    }

    private func renew(_ contacts: [Contact]) async {
        guard !contacts.isEmpty else { return }
        do { try await sendInTurn(contacts, as: .hold) } catch {
            // One that is refused now, as after a REGISTER with its Call-ID, must not hold up the others.
            guard error.kind != .refused || contacts.count == 1 else {
                await renew(Array(contacts[..<(contacts.count / 2)]))
                return await renew(Array(contacts[(contacts.count / 2)...]))
            }
            if lastWarning.act({ exchange(&$0, with: error.description) }) != error.description {
                client.logger?.warning("cannot renew held contacts", metadata: ["reason": "\(error)"])
            }
            held.act { $0.repeatSoon(contacts, at: Publisher.now) }
        }
    }

    func releaseContacts() async {
        let contacts = held.act { $0.all }
        guard !contacts.isEmpty else { return }
        _ = try? await within(HeldContacts.releaseTime) { try await self.send(contacts, as: .remove) }
    }
}

extension [Contact] {
    /// Returns the contacts as frames, in pieces that each fit into one request.
    package func pieces() throws(ClusterError) -> [[UInt8]] {
        var pieces: [[UInt8]] = []
        for contact in self {
            let frame = ChangeFrame.bytes(of: [.contact(contact)])
            guard frame.count <= ProgramRoute.pieceLimit else {
                throw Publisher.refusal(contact, "agents take at most \(ProgramRoute.pieceLimit) bytes for one")
            }
            guard !contact.branchFlags.names.contains(where: { $0.isEmpty || $0.contains(" ") }) else {
                throw Publisher.refusal(contact, "the name of a branch flag is empty, or has a space")
            }
            if pieces.last?.count ?? .max > ProgramRoute.pieceLimit - frame.count { pieces.append([]) }
            pieces[pieces.count - 1] += frame
        }
        return pieces
    }
}
