import BINTransport
import Testing

@Suite struct RaceTests {
    private struct Late: Error {}

    @Test func `work that ends in time gives its result or its error`() async throws {
        #expect(try await within(.seconds(600)) { 7 } == 7)
        await #expect(throws: Late.self) { try await within(.seconds(600)) { throw Late() } }
    }

    @Test func `work that takes too long is cancelled`() async throws {
        let slow: @Sendable () async throws -> Int = {
            try await Task.sleep(for: .seconds(600))
            return 7
        }
        #expect(try await within(.milliseconds(1), slow) == nil)
        await #expect(throws: Late.self) { try await within(.milliseconds(1), orThrow: Late(), slow) }
    }
}
