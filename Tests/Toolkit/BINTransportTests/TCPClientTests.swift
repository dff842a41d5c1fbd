import BINTransport
import BINWire
import Logging
import NIOCore
import NIOPosix
import ServiceLifecycle
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct TCPClientTests {
    private var quick: TCPClient.Configuration {
        var configuration = TCPClient.Configuration()
        configuration.backoff = Backoff(initial: .milliseconds(10), maximum: .milliseconds(50))
        configuration.random = SeededRandom(seed: 1)
        return configuration
    }

    @Test func `packets are sent in order from the configured local address`() async throws {
        var configuration = quick
        configuration.localAddress = try SocketAddress(ipAddress: "127.0.0.9", port: 0)
        try await withServer { server in
            try await withClient(to: endpoint(server.localAddress), configuration) { client in
                for sequence in Int32(0)..<1000 {
                    let number = try await client.send(packet(sequence: sequence))
                    #expect(number == UInt64(sequence) + 1)
                }
                var batches = server.packets.makeAsyncIterator()
                let first = try #require(await batches.next())
                #expect(first.connection.remoteAddress.ipAddress == "127.0.0.9")
                let rest = await receive(1000 - first.count, from: server.packets)
                #expect(rest.map(\.sequence) == Array(Int32(first.count)..<1000))
                #expect(await happens { client.writtenThrough == 1000 })
            }
        }
    }

    @Test func `invalid and oversized packets are refused`() async throws {
        var configuration = quick
        configuration.limits.maximumPacketLength = Framing.maximumLengthSince4_0
        let client = try TCPClient(anyPort, configuration: configuration)
        await #expect(throws: SendError.refused(WireError(.packetTooShort, at: 3))) {
            try await client.send([1, 2, 3])
        }
        await #expect(throws: SendError.refused(WireError(.lengthMismatch, at: 4))) {
            try await client.send(packet() + [0])
        }
        await #expect(throws: SendError.tooLong(length: 65516, maximum: 65515)) {
            try await client.send(packet(length: 65516))
        }
        try await client.send(packet(length: 65515))
        #expect(throws: TransportError.self) { try TCPClient(BINEndpoint(.udp, host: "h")) }
        configuration.framing = .v2_1
        let error = #expect(throws: TransportError.self) { try TCPClient(anyPort, configuration: configuration) }
        #expect(error?.code == .invalidConfiguration)
    }

    /// Like `withClient`, but expects that the shutdown reports unsent packets.
    private func withUndeliveringClient(
        to target: BINEndpoint, _ configuration: TCPClient.Configuration, _ body: (TCPClient) async throws -> Void
    ) async throws {
        let client = try TCPClient(target, configuration: configuration)
        let running = Task { try await client.run() }
        defer { running.cancel() }
        try await body(client)
        client.shutdown()
        let error = await #expect(throws: SendError.self) { try await running.value }
        #expect(error?.description.contains("stayed in the queue") == true)
    }

    @Test func `if the peer never reads, the queue fills and callers get an error`() async throws {
        var configuration = quick
        configuration.queuedBytes = 100 << 10
        configuration.writeTimeout = nil
        let listener = try await deafListener()
        let address = try #require(listener.localAddress)
        try await withUndeliveringClient(to: endpoint(address), configuration) { client in
            // The buffers of the system take some megabytes. Then the queue fills, and then callers get an error.
            var roundsWithoutRoom = 0
            let filled = await happens(within: .seconds(30)) {
                roundsWithoutRoom += 1
                while (try? client.offer(packet(length: 1000).span.bytes)) != nil { roundsWithoutRoom = 0 }
                try? await Task.sleep(for: .milliseconds(50))
                return roundsWithoutRoom >= 8
            }
            #expect(filled)
            #expect(client.queued.bytes <= 100 << 10)
            #expect(throws: SendError.queueFull) {
                for _ in 0..<1000 { try client.offer(packet(length: 1000).span.bytes) }
            }
            let waiting = Task { try await client.send(packet(length: 60_000)) }
            try await Task.sleep(for: .milliseconds(50))
            waiting.cancel()
            await #expect(throws: SendError.cancelled) { try await waiting.value }
            let closed = Task { try await client.send(packet(length: 60_000)) }
            try await Task.sleep(for: .milliseconds(50))
            client.shutdown()
            await #expect(throws: SendError.closed) { try await closed.value }
        }
        try await listener.close()
    }

    @Test func `a connection that accepts no data is closed after the write timeout`() async throws {
        var configuration = quick
        configuration.writeTimeout = .milliseconds(300)
        configuration.drainTimeout = .milliseconds(100)
        configuration.queuedBytes = 32 << 20
        let listener = try await deafListener()
        try await withUndeliveringClient(to: endpoint(try #require(listener.localAddress)), configuration) { client in
            for _ in 0..<20_000 { _ = try? client.offer(packet(length: 1000).span.bytes) }
            #expect(await happens { client.counters.value(.connectionsClosed, reason: "write_timeout") > 0 })
        }
        try await listener.close()
    }

    @Test func `one call queues several packets, all or none`() async throws {
        var configuration = quick
        configuration.queuedPackets = 4
        let three = (Int32(0)..<3).flatMap { packet(sequence: $0) }
        try await withServer { server in
            let client = try TCPClient(endpoint(server.localAddress), configuration: configuration)
            #expect(try client.offer(three.span.bytes) == 3)
            #expect(throws: SendError.queueFull) { try client.offer(three.span.bytes) }
            #expect(throws: SendError.refused(WireError(.lengthMismatch, at: 4))) {
                try client.offer(Array(three.dropLast()).span.bytes)
            }
            #expect(client.queued.packets == 3)
            let waiting = Task { try await client.send(three) }
            let running = Task { try await client.run() }
            #expect(await receive(6, from: server.packets).map(\.sequence) == [0, 1, 2, 0, 1, 2])
            #expect(try await waiting.value == 6)
            running.cancel()
            try await running.value
            configuration.overflow = .wait(window: 200)
            let paced = try TCPClient(endpoint(server.localAddress), configuration: configuration)
            #expect(throws: SendError.refused(WireError(.lengthMismatch, at: 4))) { try paced.offer(three.span.bytes) }
        }
    }

    @Test func `a full queue drops the oldest packets and reports them`() async throws {
        var configuration = quick
        configuration.overflow = .dropOldest
        configuration.queuedPackets = 10
        let client = try TCPClient(anyPort, configuration: configuration)
        for sequence in Int32(0)..<25 { try await client.send(packet(sequence: sequence)) }
        #expect(client.queued.packets == 10)
        #expect(client.counters.value(.packetsLost, reason: "dropped") == 15)
        var events = client.events.makeAsyncIterator()
        #expect(await events.next() == .lost(1...15, .dropped), "consecutive packets are reported as one event")
        let running = Task { try await client.run() }
        running.cancel()
        try await running.value
        var last: ClientEvent?
        while let event = await events.next() { last = event }
        #expect(last == .lost(16...25, .shutdown))
    }

    @Test func `the client reconnects and sends its queued packets`() async throws {
        var first: TCPServer? = try await TCPServer.bind(to: anyPort)
        let address = try #require(first).localAddress
        let serving = Task { [first] in try await first?.run() }
        try await withClient(to: endpoint(address), quick) { client in
            for sequence in Int32(0)..<10 { try await client.send(packet(sequence: sequence)) }
            #expect(await receive(10, from: try #require(first).packets).map(\.sequence) == Array(0..<10))
            first?.close()
            try await serving.value
            first = nil
            var events = client.events.makeAsyncIterator()
            var disconnected: ClientEvent?
            while let event = await events.next() {
                if case .disconnected = event {
                    disconnected = event
                    break
                }
            }
            guard case .disconnected(_, writtenThrough: 10, confirmedThrough: 0) = disconnected else {
                Issue.record("\(String(describing: disconnected))")
                return
            }
            for sequence in Int32(10)..<500 { try await client.send(packet(sequence: sequence)) }
            #expect(await happens { client.counters.value(.connectsFailed) > 0 })
            let second = try await TCPServer.bind(to: endpoint(address))
            let servingAgain = Task { try await second.run() }
            #expect(await receive(490, from: second.packets).map(\.sequence) == Array(10..<500))
            #expect(client.counters.value(.packetsLost) == 0)
            second.close()
            try await servingAgain.value
        }
    }

    @Test func `the window limits the number of unconfirmed packets`() async throws {
        var configuration = quick
        configuration.overflow = .wait(window: 20)
        try await withServer { server in
            try await withClient(to: endpoint(server.localAddress), configuration) { client in
                let sending = Task { for number in Int32(0)..<200 { try await client.send(packet(sequence: number)) } }
                var received: [Int32] = []
                var events = client.events.makeAsyncIterator()
                var largest = 0
                while received.count < 200, let event = await events.next() {
                    guard case .confirmationWanted(let number) = event else { continue }
                    // The test confirms for the peer: everything up to the number has arrived.
                    while received.count < number {
                        received += await receive(1, from: server.packets).map(\.sequence)
                    }
                    largest = max(largest, received.count - Int(number))
                    client.confirm(through: number)
                }
                try await sending.value
                #expect(received == Array(0..<200))
                #expect(largest <= 20)
            }
            try await withClient(to: endpoint(server.localAddress), configuration) { client in
                for number in Int32(0)..<20 { try await client.send(packet(sequence: number)) }
                #expect(throws: SendError.queueFull) { try client.offer(packet().span.bytes) }
                #expect(try await client.send(packet(), unpaced: true) == 21)
                client.confirm(through: 21)
                #expect(try client.offer(packet().span.bytes) == 22)
            }
        }
    }

    @Test func `a shutdown while sending loses no queued packet`() async throws {
        try await withServer { server in
            var configuration = quick
            configuration.drainTimeout = .seconds(60)
            let client = try TCPClient(endpoint(server.localAddress), configuration: configuration)
            let group = ServiceGroup(services: [client], logger: Logger(label: "test"))
            async let running: Void = group.run()
            let sending = Task {
                var sent: Int32 = 0
                while (try? await client.send(packet(sequence: sent))) != nil { sent += 1 }
                return sent
            }
            let reading = Task { await receive(.max, from: server.packets).map(\.sequence) }
            #expect(await happens { server.counters.value(.packetsReceived) > 2000 })
            await group.triggerGracefulShutdown()
            try await running
            let sent = await sending.value
            #expect(await happens { server.counters.value(.packetsReceived) == Int(sent) })
            #expect(client.counters.value(.packetsLost) == 0)
            server.close()
            #expect(await reading.value == Array(0..<sent))
        }
    }

    /// Returns a listener that accepts connections and never reads from them.
    private func deafListener() async throws -> any Channel {
        try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.socketOption(.so_rcvbuf), value: 8192)
            .bind(host: "127.0.0.1", port: 0).get()
    }
}
