import OpenSIPSBIN

func publishAndFollow(_ agents: String? = nil, token: String? = nil) async throws {
    try await Cluster.connect(agents, token: token) { cluster in
        let phone = Contact(aor: "sip:alice@example.org", uri: "sip:alice@192.0.2.1", expiresIn: .seconds(600))
        try await cluster.publish(phone)
        for try await change in cluster.changes() { print(change) }
    }
}
