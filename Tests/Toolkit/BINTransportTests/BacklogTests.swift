import BINTransport
import BINWire
import NIOCore
import Synchronization
import TestSupport
import Testing

/// Senders that are faster than their consumers, without acknowledgements.
@Suite(.timeLimit(.minutes(5))) struct BacklogTests {
    /// The long form is slow for longer than any timeout of a connection.
    @Test(arguments: StreamKind.all) func `a slow consumer keeps its connection, and gets each packet in order`(
        kind: StreamKind
    ) async throws {
        let (listener, handled) = (try await kind.listener(), Handled())
        let slowUntil = ContinuousClock.now + .seconds(TestEffort.isLong ? 70 : 1)
        async let receiving: Void = listener.receive {
            try handled.add($0)
            if .now < slowUntil { try await Task.sleep(for: .seconds(TestEffort.isLong ? 5 : 0.05)) }
        }
        let all = Int32(0)..<(TestEffort.isLong ? 1200 : 200)
        var counters: TransportCounters?
        try await kind.sender(to: listener.endpoint.port).withConnection {
            counters = $0.counters
            for number in all { try await $0.send(noisyPacket(number)) }
        }
        listener.close()
        try await receiving
        #expect(handled.numbers == Array(all))
        #expect(counters?.value(.connectionsOpened) == 1)
    }

    @Test(arguments: StreamKind.all) func `packets keep their order after a write timeout`(kind: StreamKind)
        async throws
    {
        let (listener, handled, gate) = (try await kind.listener(), Handled(), Gate())
        async let _ = listener.receive {
            try await gate.pass()
            try handled.add($0)
        }
        var configuration = kind.client
        configuration.writeTimeout = .milliseconds(300)
        let client = try TCPClient(listener.endpoint, configuration: configuration)
        async let _ = client.run()
        async let _ = { for number in Int32(0)... { try await client.send(noisyPacket(number)) } }()
        #expect(await happens { client.counters.value(.connectionsOpened) >= 2 })
        gate.open()
        let written = client.writtenThrough
        #expect(await happens { handled.numbers.last.map { $0 > written } == true })
        let numbers = handled.numbers
        #expect(zip(numbers, numbers.dropFirst()).allSatisfy { $0 < $1 })
    }

    @Test func `a connection does not overtake an ended one of its host`() async throws {
        let (listener, handled) = (try await StreamKind.plain.listener(), Handled())
        for number: Int32 in 0..<40 {
            let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
            try await peer.write(packet(sequence: number, length: number.isMultiple(of: 2) ? 20_000 : 50))
            try await peer.channel.close()
        }
        try await listener.receive { if try handled.add($0) == 39 || handled.count == 40 { listener.close() } }
        #expect(handled.numbers == Array(0..<40))
    }

    @Test(arguments: StreamKind.all) func `closing a listener delivers what a finished sender has written`(
        kind: StreamKind
    ) async throws {
        let listener = try await kind.listener { $0.limits.unreadPackets = 10 }
        let (handled, gate) = (Handled(), Gate())
        async let receiving: Void = listener.receive {
            try await gate.pass()
            try handled.add($0)
        }
        async let sending: Void = kind.sender(to: listener.endpoint.port).withConnection { connection in
            for number: Int32 in 0..<500 { try await connection.send(packet(sequence: number, length: 60)) }
            #expect(await happens { connection.counters.value(.packetsSent) == 500 })
            #expect(await happens { listener.counters.value(.packetsReceived) > 0 })
            listener.close()
            gate.open()
        }
        try await receiving
        try await sending
        #expect(handled.numbers == Array(0..<500))
    }

    @Test func `closing a listener delivers the packets of connections that it has not accepted yet`() async throws {
        let (listener, handled) = (try await StreamKind.plain.listener(), Handled())
        let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        try await peer.write(packet())
        try await peer.channel.close()
        listener.close()
        try await listener.receive { try handled.add($0) }
        #expect(handled.count == 1)
    }

    @Test(arguments: StreamKind.all) func `a listener with a backlog is replaced without a loss`(kind: StreamKind)
        async throws
    {
        let (port, handled, gate) = (TestPort.next(), Handled(), Gate())
        let first = try await kind.listener(port: port)
        async let receiving: Void = first.receive {
            try await gate.pass()
            try handled.add($0)
        }
        async let sending: Void = kind.sender(to: port).withConnection {
            for number: Int32 in 0..<400 { try await $0.send(noisyPacket(number)) }
        }
        #expect(await happens { first.counters.value(.readsPaused) > 0 })
        first.close()
        gate.open()
        try await receiving
        let second = try await kind.listener(port: port)
        async let _ = second.receive { try handled.add($0) }
        try await sending
        #expect(await happens { handled.count >= 400 })
        #expect(handled.numbers == Array(0..<400))
    }

    @Test(arguments: [false, true])
    func `a listener throws if a packet is incomplete at the end of its closing`(peerCloses: Bool) async throws {
        let listener = try await StreamKind.plain.listener {
            if !peerCloses { $0.drainTimeout = .seconds(15) }
        }
        let gate = Gate()
        let receiving = Task { try await listener.receive { _ in try await gate.pass() } }
        let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        try await peer.channel.setOption(.allowRemoteHalfClosure, value: !peerCloses).get()
        // The busy consumer keeps the connection open until the last bytes are written.
        try await peer.write(packet())
        #expect(await happens { listener.counters.value(.packetsReceived) == 1 })
        listener.close()
        #expect(await happens { !peer.answers.isEmpty })
        try await peer.write(packet().prefix(20))
        if peerCloses { try await peer.channel.close() }
        gate.open()
        let error = await #expect(throws: TransportError.self) { try await receiving.value }
        #expect(error?.code == .packetsLost)
        #expect(error?.description.contains("packets were still arriving") == true)
        peer.close()
    }

    @Test(arguments: StreamKind.all) func `a sender throws if its receiver takes nothing in the time for the end`(
        kind: StreamKind
    ) async throws {
        let listener = try await kind.listener { $0.limits.unreadBytes = 1 }
        async let _ = listener.run()
        var sender = kind.sender(to: listener.endpoint.port)
        sender.drainTimeout = .milliseconds(300)
        await #expect(throws: SendError.self) {
            try await sender.withConnection { connection in
                // Stops when the system takes nothing more. The queue has room for one further packet.
                for number in Int32(0)... {
                    try await connection.send(noisyPacket(number))
                    let isWritten = await happens(within: .seconds(1)) {
                        connection.counters.value(.packetsSent) > number
                    }
                    if !isWritten, listener.counters.value(.readsPaused) > 0 { break }
                }
            }
        }
    }

    @Test(arguments: StreamKind.all) func `receive stops between two packets when it is cancelled`(kind: StreamKind)
        async throws
    {
        let (listener, handled, gate) = (try await kind.listener(), Handled(), Gate())
        let receiving = Task {
            try await listener.receive {
                try handled.add($0)
                try? await gate.pass()
            }
        }
        await #expect(throws: SendError.self) {
            try await kind.sender(to: listener.endpoint.port).withConnection { connection in
                for number: Int32 in 0..<500 { try await connection.send(packet(sequence: number, length: 60)) }
                #expect(await happens { handled.count == 1 && connection.counters.value(.packetsSent) == 500 })
                // The packets in an envelope are counted only when the consumer takes them.
                #expect(
                    await happens { listener.counters.value(.bytesReceived) == connection.counters.value(.bytesSent) })
                receiving.cancel()
            }
        }
        try await receiving.value
        #expect(handled.count == 1)
        #expect(listener.counters.value(.packetsLost, reason: "unread") == 499)
        let error = await #expect(throws: (any Error).self) { try await listener.receive { _ in } }
        #expect(error.map { "\($0)" } == "cannot receive on \(listener.endpoint): the listener is closed")
    }

    @Test(arguments: StreamKind.all) func `a running sender learns that a consumer has left its backlog`(
        kind: StreamKind
    ) async throws {
        let (listener, handled) = (try await kind.listener(), Handled())
        let receiving = Task {
            try await listener.receive {
                try handled.add($0)
                try? await Gate().pass()
            }
        }
        let wasThrownBySend = Atomic(false)
        let error = await #expect(throws: SendError.self) {
            try await kind.sender(to: listener.endpoint.port).withConnection { connection in
                try await connection.send((0..<100).map { packet(sequence: $0) })
                #expect(await happens { handled.count == 1 && listener.counters.value(.packetsReceived) > 2 })
                receiving.cancel()
                #expect(await happens { connection.counters.value(.connectionsClosed) == 1 })
                defer { wasThrownBySend.store(true, ordering: .relaxed) }
                try await connection.send(packet())
                Issue.record("the packet was accepted")
            }
        }
        #expect(wasThrownBySend.load(ordering: .relaxed) == true)
        #expect(error?.description.hasSuffix("packets may be lost") == true)
    }

    @Test func `a sender learns that a lagging consumer was killed, and can go on`() async throws {
        let consumer = ConsumerProcess()
        try await consumer.start(pause: 200_000)
        var sender = StreamKind.plain.sender(to: consumer.endpoint.port)
        let events = Mutex<[ClientEvent]>([])
        sender.onEvent = { event in events.withLock { $0.append(event) } }
        await #expect(throws: SendError.self) {
            try await sender.withConnection { connection in
                try await connection.send((0..<1000).map { packet(sequence: $0) })
                #expect(await happens { consumer.runs[0].count >= 6 })
                consumer.kill()
                #expect(await happens { connection.counters.value(.connectionsClosed) == 1 })
                #expect((try? await connection.send(packet())) == nil)
                try await consumer.start()
                try await connection.send(packet(sequence: 1000))
                #expect(await happens { consumer.runs.last == [1000] })
            }
        }
        #expect(events.withLock { $0 }.contains(.disconnected(.broken, writtenThrough: 1000, confirmedThrough: 0)))
    }

    @Test func `a lagging consumer that exits inside its last packet may not have handled it`() async throws {
        let consumer = ConsumerProcess()
        try await consumer.start(pause: 20_000)
        let error = await #expect(throws: SendError.self) {
            try await StreamKind.plain.sender(to: consumer.endpoint.port).withConnection { connection in
                try await connection.send(((0..<30) + [Int32.max]).map { packet(sequence: $0) })
            }
        }
        #expect(error?.code == .packetsLost && consumer.runs[0].count == 31)
    }

    @Test(arguments: StreamKind.all) func `closing one connection is no loss, even with a backlog`(kind: StreamKind)
        async throws
    {
        let (listener, handled, gate) = (try await kind.listener(), Handled(), Gate())
        async let _ = listener.receive { packet, connection in
            guard try handled.add(packet) == 0 else { return }
            // The backlog is then old enough for a reset at the end of the process.
            try await Task.sleep(for: .milliseconds(400))
            try await gate.pass()
            connection.close()
        }
        try await kind.sender(to: listener.endpoint.port).withConnection { connection in
            try await connection.send((0..<10).map { packet(sequence: $0) })
            #expect(await happens { connection.counters.value(.packetsSent) == 10 })
            gate.open()
            #expect(await happens { connection.counters.value(.connectionsClosed) == 1 })
            try await connection.send(packet(sequence: 10))
        }
        #expect(await happens { handled.numbers == Array(0...10) })
    }

    @Test func `each datagram is either received or counted as lost`() async throws {
        var configuration = UDPTransport.Configuration()
        (configuration.receiveBuffer, configuration.limits.unreadPackets) = (20_000, 10)
        let socket = try await UDPTransport.bind(
            to: BINEndpoint(.udp, host: "127.0.0.1", port: 0), configuration: configuration)
        async let running: Void = socket.run()
        try await PacketSender(to: endpoint(socket.localAddress, .udp)).withConnection {
            for number: Int32 in 0..<3000 { try await $0.send(packet(sequence: number)) }
        }
        #expect(await happens { socket.counters.value(.packetsLost, reason: "receive_buffer") > 2000 })
        socket.close()
        try await running
        #expect(await receive(.max, from: socket.packets).count + socket.counters.value(.packetsLost) == 3000)
    }

    @Test func `a consumer can learn the sender of a packet`() async throws {
        let listener = try await StreamKind.plain.listener()
        var sender = StreamKind.plain.sender(to: listener.endpoint.port)
        sender.source = try SocketAddress(ipAddress: "127.0.0.9", port: 0)
        async let _ = { [sender] in try await sender.withConnection { try await $0.send(packet()) } }()
        var hosts: [String?] = []
        try await listener.receive { _, connection in
            hosts.append(connection.remoteAddress.ipAddress)
            listener.close()
        }
        #expect(hosts == ["127.0.0.9"])
    }
}
