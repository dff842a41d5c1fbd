import Testing

@testable import BINProvisioning

@Suite struct SettingVariablesTests {
    private func settings(_ variables: [String: String], file: String? = nil) throws -> Provisioning {
        try SettingVariables { variables[$0] }.applied(
            to: file.map { ProvisioningFile(path: "a.yaml", contents: Array($0.utf8)) })
    }

    @Test func `a variable replaces its key, and leaves the others`() throws {
        let result = try settings(
            [
                "OPENSIPS_BIN_TAGS": "[{name: vip, preference: [1, 2]}]", "OPENSIPS_BIN_SIP_ADDRESS": "b",
                "OPENSIPS_BIN_MIRROR": "",
            ],
            file: #"{"sip-address": "a", "mirror": "m.db"}"#)
        #expect(result.sipAddress == "b" && result.mirror == "m.db" && result.failover.names(2))
    }

    @Test(arguments: ["[", "sometimes"]) func `a mistake names its variable`(value: String) {
        let error = #expect(throws: ProvisioningError.self) {
            try settings(["OPENSIPS_BIN_HEAL": value, "OPENSIPS_BIN_MI": "fifo:/run/fifo"])
        }
        #expect(error?.description.hasPrefix("OPENSIPS_BIN_HEAL: ") == true)
    }
}
