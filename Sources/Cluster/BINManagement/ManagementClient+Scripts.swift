import BINFormats
package import ManagementProtocol

// The commands by which routing scripts get and send shared values (MI-21).

extension ManagementClient {
    /// Returns the numbers of calls, and of open transactions. Each is 0 without its module.
    package func load(within timeout: Duration) async throws(ManagementError) -> (dialogs: UInt32, transactions: UInt32)
    {
        let result = try await resultIfAny(of: .load, within: timeout)
        func count(_ names: String...) -> UInt32 {
            UInt32(clamping: names.reduce(0) { $0 + Int64(result?[$1]?.int32 ?? 0) })
        }
        return (count("dialog:active_dialogs", "dialog:early_dialogs"), count("tm:inuse_transactions"))
    }

    package func perform(_ command: CacheFeed.Command, cache: String, prefix: String, within timeout: Duration)
        async throws(ManagementError)
    {
        try await result(of: ManagementRequest(command, cache: cache, prefix: prefix), within: timeout)
    }

    /// Returns whether the script of the server raises an event.
    package func raises(_ event: String, within timeout: Duration) async throws(ManagementError) -> Bool {
        try await resultIfAny(of: .events, within: timeout)?["Events"]?.array?.contains { $0.text(of: "name") == event }
            ?? false
    }

    /// Makes the server send an event to a port of its own machine, for some seconds.
    package func subscribe(to event: String, port: Int, seconds: Int, within timeout: Duration)
        async throws(ManagementError)
    {
        try await result(of: .subscribe(to: event, at: "udp:127.0.0.1:\(port)", seconds: seconds), within: timeout)
    }
}
