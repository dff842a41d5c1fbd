#if SQLite
    import BINStore
    import Testing

    @Suite struct HistoryFileTests {
        @Test func `a history has the latest parts, and returns those of a period`() throws {
            let file = TemporaryFile()
            let history = try HistoryFile(path: file.path, limit: 3)
            #expect(history.start == nil)
            for number in 1...5 as ClosedRange<UInt8> {
                try history.append([number, 0, 255], from: Int64(number) * 10)
            }
            #expect(history.start == 30)
            func parts(_ period: ClosedRange<Int64>) throws -> [UInt8] {
                var parts: [UInt8] = []
                try history.forEachPart(in: period) { parts += $0 }
                return parts
            }
            // The part before a moment contains it.
            #expect(try parts(45...50) == [4, 0, 255, 5, 0, 255])
            #expect(try parts(0...39) == [3, 0, 255])
            let failure = #expect(throws: StoreFailure.self) { try HistoryFile(path: file.path, limit: 3) }
            #expect(failure?.description.contains("another console writes it") == true)
            #expect(try parts(0...39) == [3, 0, 255])
        }

        @Test func `the next console starts with an empty history`() throws {
            let file = TemporaryFile()
            try HistoryFile(path: file.path, limit: 3).append([1], from: 10)
            let history = try HistoryFile(path: file.path, limit: 3)
            #expect(history.start == nil)
            try history.forEachPart(in: 0...20) { Issue.record("\($0) is left") }
        }

        @Test func `a file with other tables is not overwritten`() throws {
            let file = TemporaryFile()
            _ = try SQLiteStore(path: file.path, .writing)
            #expect(throws: StoreFailure.self) { try HistoryFile(path: file.path, limit: 3) }
            #expect(try SQLiteStore(path: file.path, .reading).contacts(at: 0).isEmpty)
        }
    }
#endif
