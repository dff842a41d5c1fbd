import BINTables
import BINToolkit
import BINTransport
import BINWire
import Foundation
import Logging
import ServiceLifecycle
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct ReplicatedTableTests {
    private let rows = [Tariff(id: "49", price: 2), Tariff(id: "44", price: 3)]
    private let anyPort = "tcp:127.0.0.1:0"

    @Test(arguments: [true, false]) func `a copy has the rows, and reports each change`(isInMemory: Bool) async throws {
        let table = isInMemory ? try ReplicatedTable(inMemory: rows) : try await ReplicatedTable(rows, on: anyPort)
        let (copy, log) = (try TableCopy(of: table), ChangeLog())
        #expect(throws: StaleCopy.self) { try copy["49"] }
        async let _ = table.run()
        async let _ = copy.run()
        async let _ = log.follow(copy)
        try #require(await log.has("current"))
        #expect(log.takeRows().sorted() == ["added 44=3", "added 49=2"])
        #expect(try table.set(rows[0]) == 1, "an equal row is no change")
        try table.set([Tariff(id: "49", price: 5), Tariff(id: "33", price: 1)], removing: ["44", "unknown"])
        try #require(await log.has("added 33"))
        #expect(log.takeRows() == ["removed 44=3", "updated 49=5", "added 33=1"])
        try table.replaceAll(with: [Tariff(id: "33", price: 1)])
        try await copy.reach(table)
        #expect(try copy.snapshot().rows == ["33": Tariff(id: "33", price: 1)] && copy.snapshot().revision == 3)
        #expect(try table["49"] == nil && table["33"] == copy["33"] && table.count == 1)
    }

    @Test func `after a restart of the producer, a copy reports only the differences`() async throws {
        let address = "tcp:127.0.0.1:\(TestPort.next())"
        let (copy, log) = (try TableCopy<Tariff>(of: address), ChangeLog())
        async let _ = copy.run()
        async let _ = log.follow(copy)
        try await ReplicatedTable(rows + [Tariff(id: "1", price: 1)], on: address).run {
            try #require(await log.has("current"))
            #expect(log.takeRows().count == 3)
        }
        try #require(await log.has("stale"))
        #expect(try copy["44"]?.price == 3 && !copy.isCurrent && log.takeRows().isEmpty)
        try await ReplicatedTable([rows[0], Tariff(id: "44", price: 4), Tariff(id: "7", price: 7)], on: address).run {
            try #require(await log.has("current"))
            #expect(log.takeRows().sorted() == ["added 7=7", "removed 1=1", "updated 44=4"])
        }
    }

    @Test func `a batch that needs many packets is seen all at once`() async throws {
        let table = try await ReplicatedTable(rows, on: anyPort)
        let copy = try TableCopy(of: table)
        async let _ = table.run()
        async let _ = copy.run()
        try await copy.reach(table)
        var batches = copy.changes().batches.makeAsyncIterator()
        _ = await batches.next(isolation: nil)
        try table.set((0..<10_000).map { Tariff(id: "x\($0)", price: 1) })
        var count = 0
        while count == 0, let batch = await batches.next(isolation: nil) { count = batch.count { $0.row != nil } }
        #expect(count == 10_000)
    }

    private struct Newer: TableRow {
        static let capability = Tariff.capability
        var id = ""
        var price = ""
        var currency = "EUR"

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("id", &id)
            coder.field("price", &price)
            coder.since(version: 2)
            coder.field("currency", &currency)
        }
    }

    @Test func `a copy reads rows of a later version, and is stale while it cannot read one`() async throws {
        let table = try await ReplicatedTable([Newer(id: "49", price: "2", currency: "USD")], on: anyPort)
        let (copy, log) = (try TableCopy<Tariff>(of: "\(table.endpoint)"), ChangeLog())
        async let _ = table.run()
        async let _ = copy.run()
        async let _ = log.follow(copy)
        try await copy.reach(table)
        try table.set([Newer(id: "49", price: "3"), Newer(id: "44", price: "cheap")])
        #expect(await log.has("stale: a row cannot be read"))
        #expect(try copy["49"] == rows[0] && !copy.isCurrent)
        try table.remove("44")
        try await copy.reach(table)
        #expect(try copy["49"]?.price == 3)
    }

    @Test func `a copy of a later version keeps its defaults`() async throws {
        let table = try await ReplicatedTable(rows, on: anyPort)
        let copy = try TableCopy<Newer>(of: "\(table.endpoint)")
        async let _ = table.run()
        try await copy.run { try await copy.reach(table) }
        #expect(try copy["44"]?.price == "3" && copy["44"]?.currency == "EUR")
    }

    private struct Other: Codable, TableRow {
        static let capability = "acme-other"
        let id: Int
    }

    @Test func `a copy names another table, and a table beyond its limit`() async throws {
        var options = TableOptions()
        options.maximumRows = 1
        let (other, own) = try await (ReplicatedTable([Other(id: 1)], on: anyPort), ReplicatedTable(rows, on: anyPort))
        async let _ = other.run()
        async let _ = own.run()
        for (address, phrase) in [(other.endpoint, "has the table 'acme-other'"), (own.endpoint, "maximumRows")] {
            let copy = try TableCopy<Tariff>(of: "\(address)", options: options)
            async let _ = copy.run()
            #expect(await copy.changes().contains { "\($0)".contains(phrase) })
        }
    }

    @Test func `a change that throws has changed nothing`() async throws {
        let table = try ReplicatedTable(inMemory: rows)
        let long = Tariff(id: String(repeating: "9", count: 40_000), price: 1)
        #expect(throws: MessageTooLong.self) { try table.set([Tariff(id: "1", price: 1), long], removing: ["49"]) }
        #expect(try table.revision == 1 && table["1"] == nil && table["49"] == rows[0])
        try await table.run {}
        #expect(throws: TransportError.self) { try table.remove("49") }
    }

    @Test func `beyond loopback, a table needs TLS or a permission`() async throws {
        for address in ["tcp:0.0.0.0:0", "udp:127.0.0.1:0"] {
            let error = await #expect(throws: TransportError.self) { try await ReplicatedTable(rows, on: address) }
            #expect(error?.code == .invalidConfiguration)
        }
        try await ReplicatedTable(rows, on: "tcp:0.0.0.0:0", options: TableOptions(isOpen: true)).run {}
    }

    #if TLS
        @Test func `a copy follows over TLS`() async throws {
            let options = TableOptions(
                tls: TLSOptions(
                    certificateChain: .text(NodeCertificate.certificate), privateKey: .text(NodeCertificate.key),
                    trustRoots: .text(NodeCertificate.certificate)))
            let table = try await ReplicatedTable(rows, on: "tls:0.0.0.0:0", options: options)
            let copy = try TableCopy<Tariff>(of: "tls:127.0.0.1:\(table.endpoint.port)", options: options)
            async let _ = table.run()
            try await copy.run { try await copy.reach(table) }
            #expect(try copy["49"] == rows[0])
        }
    #endif

    @Test func `a follower that does not read delays nobody`() async throws {
        let table = try await ReplicatedTable([Newer](), on: anyPort)
        let copy = try TableCopy(of: table)
        async let _ = table.run()
        async let _ = copy.run()
        let dead = try TCPClient(table.endpoint)
        async let _ = dead.run()
        try await dead.send(TablePacket.follow(nil, TablePosition(), probe: 0).bytes)
        let filling = String(repeating: "x", count: 50_000)
        for number in 0..<1000 { try table.set(Newer(id: "49", price: "\(number)", currency: filling)) }
        try await copy.reach(table)
        #expect(try copy["49"]?.price == "999")
    }

    @Test func `a graceful shutdown sends the last changes`() async throws {
        let table = try await ReplicatedTable(rows, on: anyPort)
        let (copy, second) = (try TableCopy(of: table), try TableCopy(of: table))
        let group = ServiceGroup(services: [table, second], logger: Logger(label: "test"))
        async let running: Void = group.run()
        async let _ = copy.run()
        try await copy.reach(table)
        try await second.reach(table)
        try table.remove("49")
        await group.triggerGracefulShutdown()
        try await running
        #expect(await happens { (try? copy.snapshot().revision) == 2 })
        #expect(await second.changes().allSatisfy { $0 != .current }, "the stream of a stopped copy ends")
    }

    @Test func `the example of the specification has the bytes of a producer`() throws {
        let text = try String(contentsOfFile: Repository.path("Spec/extensions/table.md"), encoding: .utf8)
        let example = text.matches(of: /\n00[0-9a-f]{2}  ((?:[0-9a-f]{2} )+)/).flatMap { bytes(String($0.1)) }
        var writer = try TableWriter<Tariff>()
        var source = TableSource(RowKind(Tariff.self), epoch: 99)
        func feed(from position: TablePosition) throws -> TableSource.Feed {
            let follow = TablePacket.follow(nil, position, probe: 12).bytes
            var feed: TableSource.Feed?
            try source.receive(follow.span.bytes, for: &feed)
            return try #require(feed)
        }
        _ = try feed(from: TablePosition())
        for price in 1...8 {
            try writer.prepare(setting: [rows[1], Tariff(id: "49", price: Decimal(price))], removing: [])
            _ = source.commit(writer.batch)
        }
        try writer.prepare(setting: [Tariff(id: "49", price: Decimal(2) / 100)], removing: ["44"])
        _ = source.commit(writer.batch)
        var resumed = try feed(from: TablePosition(epoch: 99, revision: 8))
        let sent = source.next(for: &resumed)
        #expect(example.count == 95 && sent.starts(with: example))
    }
}
