#if Redis
    import BINMessages
    import BINReplica
    import TestSupport
    import Testing

    @testable import BINStore

    /// Two mirrors of one Redis store, while the records are divided between them.
    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct RedisHandoverTests {
        private func replica(phones: Int, cseq: Int32) -> Replica {
            var copy = ExactCopy(release: .newest)
            for number in 0..<phones {
                var phone = Contact(AddressOfRecord("user\(number)"), uri: "sip:192.0.2.1", expires: 4_000_000_000)
                phone.cseq = cseq
                copy.insert(.contact(phone))
            }
            return copy.replica
        }

        private func changes(of replica: Replica) -> [RecordChange] {
            replica.contacts.registered(at: 0).compactMap { handle in
                replica.contacts.copy(of: handle).map { .contact(serial: handle.serial, $0) }
            }
        }

        private func mirror(_ name: String, of replica: Replica, in servers: RedisServers) async throws -> RedisStore {
            let store = try RedisStore(#require(RedisLocation(url: "redis://\(servers.addresses[0])")), name: name)
            try await store.claim(cluster: 1)
            try await store.beginResync()
            try await store.write(changes(of: replica))
            _ = try await store.maintain { replica }
            _ = try await store.endResync(of: .contacts, replica)
            return store
        }

        @Test(arguments: [20, 5])
        func `a late write of the former owner does not stay in the store`(remaining: Int) async throws {
            let servers = try await RedisServers(1, cluster: false)
            let (earlier, present) = (replica(phones: 20, cseq: 1), replica(phones: remaining, cseq: 2))
            let former = try await mirror("1-9", of: earlier, in: servers)
            let next = try await mirror("1-10", of: present, in: servers)
            try await former.repair(changes(of: earlier))
            let isSettled = await happens {
                for store in [former, next] { try? await store.repair(store.maintain { present }) }
                return await [former.problem, next.problem] == [nil, nil]
            }
            #expect(isSettled)
            #expect(try await next.contacts(at: 0).map(\.cseq) == Array(repeating: 2, count: remaining))
        }

        @Test func `the store has a problem until the other mirror has registered again`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let present = replica(phones: 20, cseq: 1)
            let store = try await mirror("1-9", of: present, in: servers)
            #expect(await store.problem == nil)
            let address = servers.addresses[0]
            // The pause before the next call can outlast a registration on a busy machine.
            let hasProblem = await happens {
                let now = try? RedisServers.ask(address, "TIME").array?.first?.string
                _ = try? RedisServers.ask(address, "ZADD mirrors \(now ?? "") 1-10")
                _ = try? await store.maintain { present }
                return await store.problem != nil
            }
            #expect(hasProblem)
            _ = try RedisServers.ask(address, "ZADD mirrors 99999999999 1-10")
            let share = try await store.maintain { present }
            #expect(await store.problem == nil)
            #expect((1..<20).contains(share.count))
        }
    }
#endif
