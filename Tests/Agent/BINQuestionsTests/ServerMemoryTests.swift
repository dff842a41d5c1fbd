import BINFormats
import BINManagement
import ManagementProtocol
import Testing

@Suite struct ServerMemoryTests {
    @Test(arguments: [([900], 900), ([0, 900], 900), ([0, 3, 0, 900], 900), ([40, 0, 41, 0], 41)])
    func `a lack of memory counts only if it lasts`(answers: [Int], free: Int) async throws {
        var rest = answers[...]
        let memory = try await Server.memory { _ in
            ["shmem:total_size": 1000, "shmem:free_size": .of(rest.popFirst() ?? 1000)]
        }
        #expect(memory?.free == Int64(free) && rest.isEmpty)
    }
}
