import BINMessages
import ManagementProtocol
import ServerFacts
import Testing

@testable import BINAgent

/// When the loopback node can make a server hang (GU-18).
@Suite struct StopGuardTests {
    private let clusters = [
        ClusterListing(capabilities: [CapabilityName.dialogs: true, CapabilityName.profiles: true])
    ]

    private func examination(_ values: [String: String]?, process: Int32 = 7, age: Int32 = 100) -> ServerExamination {
        var examination = ServerExamination()
        (examination.process, examination.age) = (process, age)
        examination.settings = values.map {
            $0.reduce(into: ServerSettings(file: "a.cfg")) { $0.add($1.value, to: $1.key) }
        }
        return examination
    }

    @Test(
        arguments: [
            ([:], true), (["dialog.profiles_with_value": "local"], true), (["dialog.db_mode": "2"], false),
            (["dialog.profiles_with_value": "local; tenant/b"], false), (nil, false),
        ] as [([String: String]?, Bool)])
    func `without a hook, the settings must show that a stop sends nothing`(values: [String: String]?, isSafe: Bool) {
        var guardian = StopGuard(isUnlinked: false)
        guardian.note(examination(values), of: clusters, isUnlinked: false)
        #expect((guardian.obstacle(beside: clusters, release: Release(4, 0, 1)) == nil) == isSafe)
        #expect(guardian.obstacle(beside: clusters, release: Release(3, 6, 8)) == nil)
        #expect(guardian.obstacle(beside: [ClusterListing()], release: Release(4, 0, 1)) == nil)
    }

    @Test func `a hook counts for its process, and for the start of the next one`() {
        var guardian = StopGuard(isUnlinked: false)
        let steps: [(process: Int32, age: Int32, isUnlinked: Bool)] = [
            (7, 1, false), (7, 50, true), (7, 60, false), (8, 1, false), (8, 40, false),
        ]
        let results = steps.map { process, age, isUnlinked in
            guardian.note(examination(nil, process: process, age: age), of: clusters, isUnlinked: isUnlinked)
            return guardian.obstacle(beside: clusters, release: nil) == nil
        }
        #expect(results == [false, true, true, true, false])
    }
}
