#if Sodium
    import AgentProtocol
    import BINGossip
    import BINMember
    import BINNode
    import BINWire
    import TestSupport
    import Testing

    @testable import BINAgent

    /// A request that waits for its timeout exceeds the time limit, and so fails its test.
    @Suite(.timeLimit(.minutes(2))) struct AgentLinkTests {
        private let port = TestPort.next()

        private func peer(_ node: Int32) -> AgentLink.Peer {
            .init(node: node, url: BINEndpoint(host: "127.0.0.\(node)", port: port))
        }

        private func link(_ node: Int32) throws -> AgentLink {
            var configuration = GossipNode.Configuration(member: .init(cluster: 1, node: node, url: peer(node).url))
            configuration.keys = try GossipKeys(parsing: String(repeating: "07", count: 32))
            return try AgentLink(configuration)
        }

        private func failure(of asker: AgentLink) async -> String? {
            do { _ = try await asker.ask(peer(2), .askReading, within: .seconds(3600)) } catch { return "\(error)" }
            return nil
        }

        @Test func `a request to an agent that does not listen fails before its timeout`() async throws {
            let asker = try link(1)
            async let _ = asker.gossip.run()
            #expect(await failure(of: asker) == "its agent does not answer at \(peer(2).url)")
        }

        @Test func `a request for another run or cluster has no effect`() async throws {
            let (asker, other, count) = (try link(1), try link(2), SharedValue(0))
            async let _ = asker.gossip.run()
            async let _ = other.gossip.run()
            async let _ = other.serve { _ in
                count.act { $0 += 1 }
                return .refusal("\(count.act { $0 })")
            }
            #expect(await happens { await failure(of: asker) == "1" })
            for (cluster, run) in [(1, 0), (2, nil), (nil, nil)] as [(Int32?, Int32?)] {
                var message = AgentMessage(.askReading, number: 1, node: 2)
                message.cluster = cluster
                message.run = run
                _ = await asker.gossip.send(payload: try message.encoded(), to: 2, at: peer(2).url)
            }
            // Only the request of an earlier version has counted.
            #expect(await failure(of: asker) == "3")
        }

        @Test(arguments: [false, true])
        func `a request fails when its connection ends`(byAsker: Bool) async throws {
            let (asker, other) = (try link(1), try link(2))
            let (requests, request) = AsyncStream.makeStream(of: Void.self)
            let listening = Task { try await other.gossip.run() }
            defer { listening.cancel() }
            async let _ = asker.gossip.run()
            async let _ = other.serve { content in
                guard content == .askReading else { return .report(HostReport()) }
                request.yield()
                try? await Task.sleep(for: .seconds(3600))
                return .refusal("late")
            }
            #expect(await happens { (try? await asker.ask(peer(2), .askReport(), within: .seconds(60))) != nil })
            async let reason = failure(of: asker)
            await requests.first { _ in true }
            if byAsker { asker.gossip.disconnect(from: peer(2).url) } else { listening.cancel() }
            #expect(await reason == "its agent does not answer at \(peer(2).url)")
        }
    }
#endif
