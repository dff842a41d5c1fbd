/// The periods in which an agent looks at its server and its peers, because nothing tells it of a change.
package enum Polling {
    /// The nodes, links and tags of the local server, and the addresses of its machine.
    package static let server = Duration.seconds(1)
    /// The same for other servers, and the tests of nodes that give no sign of life.
    package static let otherServer = Duration.seconds(2)
    /// The port of a server that does not run. A server listens for one second before its first PING (GU-13).
    package static let serverStart = Duration.milliseconds(200)
    /// The memory, lists and settings of a server.
    package static let examination = Duration.seconds(10)
    /// The whole socket table, while the known connections work.
    package static let socketTable = Duration.seconds(5)
    /// The connections of the local server. Healing, and a copy without a capture, must know soon of one that stalls.
    package static let sockets = (usual: Duration.seconds(2), close: Duration.milliseconds(500))
    /// The tick of a source. A longer pause shows that the process was suspended.
    package static let tick = Duration.milliseconds(250)
    /// The rules of the doctor, many of which depend on how long something has lasted.
    package static let findings = Duration.seconds(1)
    /// The shortest time between two requests for the log of a peer. Its answer waits for news.
    package static let log = Duration.milliseconds(200)
    /// The shortest time between two requests for the signals of a peer.
    package static let signals = Duration.milliseconds(100)
    /// The same for its report, and the time between two looks at the members of the gossip.
    package static let report = Duration.seconds(2)
    /// The look whether B2BUA calls, cache keys or presence states must be compared again, if the server shares them.
    package static let rows = Duration.seconds(2)
    /// The digests of the peers, after a change and without one.
    package static let comparison = (busy: Duration.seconds(3), idle: Duration.seconds(15))
}
