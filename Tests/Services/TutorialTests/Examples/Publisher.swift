import OpenSIPSBIN

func publishAndFollow(_ servers: String = "1=bin:sip1:5555", from address: String = "bin:app1:5555") async throws {
    try await Cluster.join(servers, as: 9, listeningOn: address) { cluster in
        let phone = Contact(aor: "sip:alice@example.org", uri: "sip:alice@192.0.2.1", expiresIn: .seconds(600))
        try await cluster.publish(phone)
        try await cluster.setProfile("tenant", value: "acme", count: 12)
        for try await change in cluster.changes() { print(change) }
    }
}
