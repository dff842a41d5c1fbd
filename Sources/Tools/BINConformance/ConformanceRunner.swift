import BINTransport

package struct ConformanceResult: Sendable {
    package let test: ConformanceCase
    package let verdict: ConformanceVerdict
    package let duration: Duration
}

/// Runs conformance cases against a live node.
///
/// The runner acts as two or more members of the target's cluster. The target remembers these members until it
/// restarts, so do not test a node in production.
package struct ConformanceRunner: Sendable {
    package let target: ConformanceTarget
    package let cases: [ConformanceCase]

    /// Selects the cases for this kind of target. Hostile cases run only if `target.isHostile` is true.
    package init(target: ConformanceTarget, cases: [ConformanceCase] = ConformanceCase.all) {
        self.target = target
        self.cases = cases.filter {
            $0.role == target.role && (target.isHostile || !$0.isHostile) && target.level.includes($0)
        }
    }

    /// The reason why the runner cannot test the target.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// Runs all cases, and reports each result immediately.
    /// - Throws: ``Failure`` if the target cannot be reached or does not accept the runner as a member.
    package func run(report: @escaping @Sendable (ConformanceResult) -> Void) async throws {
        if let fault = target.fault { throw Failure(description: fault) }
        switch target.role {
        case .member: try await runCluster(report)
        case .gossipMember: try await runGossip(report)
        case .acknowledgingReceiver: try await runAck(report)
        case .tableProducer: try await runTable(report)
        }
    }

    private func runCluster(_ report: @escaping @Sendable (ConformanceResult) -> Void) async throws {
        let first = try await ScriptedNode.listening(0, target)
        let second = try await ScriptedNode.listening(1, target)
        try await first.whileRunning {
            try await second.whileRunning {
                let conversation = Conversation(target, first: first, second: second)
                try await conversation.begin()
                try await run(report) { test in
                    guard case .cluster(let run) = test.run else { return nil }
                    return try await run(conversation)
                } whileAlive: {
                    do {
                        if try await first.ping() != nil { return true }
                        // The target may be alive, but without a link to the first node. Joining restores the link.
                        try await conversation.join(first)
                        return true
                    } catch let error as CancellationError {
                        throw error
                    } catch {
                        return false
                    }
                }
                try await conversation.leave()
            }
        }
    }

    private func runGossip(_ report: @escaping @Sendable (ConformanceResult) -> Void) async throws {
        let conversation = try await GossipConversation.listening(target)
        try await conversation.whileRunning {
            try await conversation.begin()
            try await run(report) { test in
                guard case .gossip(let run) = test.run else { return nil }
                return try await run(conversation)
            } whileAlive: {
                try await conversation.digest() != nil
            }
        }
    }

    private func runAck(_ report: @escaping @Sendable (ConformanceResult) -> Void) async throws {
        func open() async throws {
            try await AckConversation.with(target) { _ = try await $0.open(AckConversation.newStream()) }
        }
        do { try await open() } catch let error where !(error is CancellationError) {
            throw Failure(description: "\(target.endpoint) accepts no acknowledged stream: \(SocketFailure(error))")
        }
        try await run(report) { test in
            guard case .ack(let run) = test.run else { return nil }
            return try await AckConversation.with(target) { try await run($0, target) }
        } whileAlive: {
            (try? await open()) != nil
        }
    }

    private func runTable(_ report: @escaping @Sendable (ConformanceResult) -> Void) async throws {
        func follow() async throws { _ = try await TableConversation.with(target) { try await $0.follow() } }
        do { try await follow() } catch let error where !(error is CancellationError) {
            throw Failure(description: "\(target.endpoint) serves no table: \(SocketFailure(error))")
        }
        try await run(report) { test in
            guard case .table(let run) = test.run else { return nil }
            return try await TableConversation.with(target) { try await run($0, target) }
        } whileAlive: {
            (try? await follow()) != nil
        }
    }

    /// Runs the cases one by one. After the target stops answering, the remaining cases are skipped.
    /// - Parameter body: runs a case; returns nil if the case is for another kind of target.
    private func run(
        _ report: @Sendable (ConformanceResult) -> Void,
        _ body: (ConformanceCase) async throws -> ConformanceVerdict?, whileAlive isAlive: () async throws -> Bool
    ) async throws {
        var lost: String?
        for test in cases {
            let start = ContinuousClock.now
            var verdict: ConformanceVerdict
            do {
                if let lost { throw SkippedCase(lost) }
                guard let outcome = try await body(test) else { continue }
                verdict = outcome
            } catch let skipped as SkippedCase {
                verdict = .skipped(skipped.reason)
            } catch let error as CancellationError {
                throw error
            } catch {
                verdict = .failed("\(error)")
            }
            if verdict.name != "skipped", try await !isAlive() {
                lost = "the target stopped answering in \(test.id)"
                verdict = .failed("\(verdict.detail); the target no longer answers")
            }
            report(ConformanceResult(test: test, verdict: verdict, duration: ContinuousClock.now - start))
        }
    }
}
