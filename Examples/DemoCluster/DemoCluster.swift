import BINFormats
import BINTransport
import BINWeb
import BINWire
import LibC
import SimulatedAgents
import UnixSignals

/// Shows real agents beside simulated servers. Agent N serves its page and its API at 127.0.0.N.
@main enum DemoCluster {
    /// The records are invented, so requests need no token.
    private static func opened(_ request: HTTPRequest) -> HTTPRequest {
        var request = request
        request.has = { $0 <= .write }
        return request
    }

    static func main() async {
        signal(SIGPIPE, SIG_IGN)
        let arguments = CommandLine.arguments.dropFirst()
        guard arguments.count < 2, let port = UInt16(arguments.first ?? "5580"), port > 0 else {
            fail("the only argument is a port, such as 5590")
        }
        let tour = Tour { write($0, to: 1) }
        var listeners: [HTTPListener] = []
        for node in Tour.nodes {
            let address = HostAndPort("127.0.0.\(node)", Int(port))
            do {
                listeners.append(try await .bind(.init(address)) { await tour.respond(to: opened($0), at: node) })
            } catch {
                fail("cannot listen at \(address): \(SocketFailure(error)); try 'make demo-cluster PORT=5590'")
            }
        }
        write(
            """
            Three real agents are starting. Their OpenSIPS servers, the phones and the network are simulated.

              the page of node 1:  http://127.0.0.1:\(port)/   (nodes 2 and 3 are at 127.0.0.2 and 127.0.0.3)
              in another terminal: opensips-bin status\(port == 5580 ? "" : " --http \(port)")

            """, to: 1)
        let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
        do {
            try await withThrowingTaskGroup { tasks in
                for listener in listeners { tasks.addTask { try await listener.run() } }
                tasks.addTask { try await tour.run(isWatched: true) }
                tasks.addTask { for await _ in signals { return } }
                defer { tasks.cancelAll() }
                try await tasks.next()
            }
        } catch {
            fail("\(error)")
        }
    }

    private static func write(_ line: String, to descriptor: CInt) {
        let output = OutputBuffer(descriptor: descriptor)
        output.append(line + "\n")
        output.flush()
    }

    private static func fail(_ sentence: String) -> Never {
        write("demo-cluster: " + sentence, to: 2)
        exit(1)
    }
}
