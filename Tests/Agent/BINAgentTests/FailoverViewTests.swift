import BINFormats
import ManagementProtocol
import Testing

@testable import BINAgent

@Suite struct FailoverViewTests {
    @Test(arguments: [("unknown", true), ("ready", false)])
    func `a pause cannot end while a restarted agent has not read its server`(server: String, isRefused: Bool) {
        let view = FailoverView(json: [
            "tags": [["tag": "vip", "owner": .null, "preference": [.of(1), .of(2)], "activeOn": []]],
            "nodes": [
                ["node": .of(1), "status": "alive", "server": .string(server)],
                ["node": .of(2), "status": "alive", "server": "ready"],
            ],
        ])
        #expect((view.obstacleToResuming != nil) == isRefused)
    }
}
