package import ManagementProtocol
import ServerFacts

// The registrations of a server with providers (MI-20).

extension ManagementClient {
    package func canHaveTrunks(within timeout: Duration) async throws(ManagementError) -> Bool {
        try await ManagementRequest.trunks.isAmong(commandNames(within: timeout))
    }

    /// Returns the trunks that have a sharing tag.
    package func trunks(within timeout: Duration) async throws(ManagementError) -> [Trunk] {
        var list = TrunkList()
        try await result(of: .trunks, within: timeout) { element in
            list.append(element.value)
            return !list.isFull
        }
        return list.trunks
    }

    /// Returns whether the configuration file of the server shows that it lacks `enable_clustering`.
    package func ignoresTagsOfTrunks(within timeout: Duration) async -> Bool {
        guard let server = try? await ServerGroup([(nil, self)], timeout: timeout).servers.first,
            let file = try? await server.configuration(
                age: age(within: timeout), commandNames(within: timeout), within: timeout)
        else { return false }
        return (try? file.settings.get())?.ignoresTagsOfTrunks == true
    }

    package func change(_ trunk: Trunk.Name, _ verb: ManagementRequest.TrunkVerb, within timeout: Duration)
        async throws(ManagementError)
    {
        _ = try await lookUp(.trunk(verb, trunk), within: timeout)
    }
}
