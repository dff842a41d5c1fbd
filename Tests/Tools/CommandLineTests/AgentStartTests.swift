#if Sodium
    import Foundation
    import StandIns
    import TestSupport
    import Testing

    /// The faults at the start of an agent that need real sockets. `StartFaultTests` has the others.
    @Suite struct AgentStartTests {
        /// A port on loopback that is taken. With TCP, it accepts connections and never answers.
        private final class HeldPort {
            private let descriptor: Int32

            init(_ port: Int, isStream: Bool = true) throws {
                descriptor = socket(AF_INET, Int32((isStream ? SOCK_STREAM : SOCK_DGRAM).rawValue) | O_CLOEXEC, 0)
                var address = sockaddr_in()
                address.sin_family = sa_family_t(AF_INET)
                address.sin_port = UInt16(port).bigEndian
                address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
                let result = withUnsafePointer(to: &address) { [descriptor] in
                    $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
                    }
                }
                try #require(result == 0 && (!isStream || listen(descriptor, 64) == 0))
            }

            func release() { close(descriptor) }
        }

        private let server: StandInServer
        private let port = TestPort.next()
        private var runtime: String { server.folder + "/runtime" }
        private var environment: [String: String] {
            [
                "HOME": server.folder, "OPENSIPS_BIN_CONFIG": server.folder + "/config.yaml",
                "RUNTIME_DIRECTORY": runtime,
            ]
        }

        init() throws { server = try StandInServer(1) }

        private func configure(_ more: String = "", hasRuntimeFolder: Bool = true) throws {
            let settings = "agent: {http: \(port), key-file: key, listen: 'bin:127.0.0.1:\(port + 1)'}\n" + more
            for (name, text) in ["key": String(repeating: "a", count: 64), "config.yaml": settings] {
                try Data(text.utf8).writePrivately(to: "\(server.folder)/\(name)")
            }
            if hasRuntimeFolder { try #require(mkdir(runtime, 0o700) == 0) }
        }

        private func start(_ arguments: [String] = [], state: String = "state") throws -> RunningTool {
            try RunningTool(["agent", "--state", "\(server.folder)/\(state)"] + arguments, environment: environment)
        }

        private func output(_ arguments: String...) async -> String {
            (try? await Tool.run(arguments, environment: environment))?.output ?? ""
        }

        @Test(arguments: [true, false])
        func `an agent waits for its ports and its runtime folder, each by itself`(isStream: Bool) async throws {
            defer { server.stop() }
            try configure(hasRuntimeFolder: false)
            let (http, gossip) = (try HeldPort(port), try HeldPort(port + 1, isStream: isStream))
            let agent = try start()
            #expect(await happens { agent.errors.contains("cannot listen for other agents") }, "\(agent.errors)")
            #expect(agent.errors.contains("cannot serve its page") && agent.errors.contains("beside node 1"))

            http.release()
            #expect(
                await happens {
                    let status = await output("status")
                    return status.contains("failed-duty") && status.contains("talk to other agents")
                        && status.contains("runtime folder") && !status.contains("its page")
                }, "\(agent.errors)")
            #expect(await output("agent", "check").contains("address already in use"))

            gossip.release()
            try #require(mkdir(runtime, 0o700) == 0)
            #expect(await happens { await output("status").hasPrefix("unproved") }, "\(agent.errors)")
            #expect(agent.errors.contains("other agents reach this one"))
            #expect(FileManager.default.fileExists(atPath: runtime + "/running.json"))
            #expect(try await agent.interrupt() == 0)
        }

        #if Redis
            @Test(arguments: [true, false])
            func `the gossip does not wait for a Redis that is down or hangs`(hangs: Bool) async throws {
                defer { server.stop() }
                try configure("mirror: redis://127.0.0.1:\(port + 2)")
                let redis = hangs ? try HeldPort(port + 2) : nil
                defer { redis?.release() }
                let agent = try start()
                #expect(await happens { await output("status").contains("mirror-stopped") }, "\(agent.errors)")
                let gossip = try #require(agent.errors.firstRange(of: "other agents reach this one"))
                #expect(!hangs || !agent.errors[..<gossip.lowerBound].contains("cannot open its mirror"))
                #expect(try await agent.interrupt(SIGTERM) == 0)
            }
        #endif

        @Test func `a second agent leaves the files of the first one alone`() async throws {
            defer { server.stop() }
            try configure()
            let first = try start()
            try #require(await happens { first.errors.contains("other agents reach this one") }, "\(first.errors)")
            let record = FileManager.default.contents(atPath: runtime + "/running.json")

            let twin = try start(state: "other")
            #expect(try await twin.end() == 1 && twin.errors.contains("another agent runs at"), "\(twin.errors)")
            let guest = try start(["--http", "\(port + 3)"])
            #expect(try await guest.end() == 1 && guest.errors.contains("uses the folder"), "\(guest.errors)")
            let waiting = try start(["--http", "\(port + 3)"], state: "other")
            #expect(await happens { waiting.errors.contains("cannot listen for other agents") }, "\(waiting.errors)")
            #expect(waiting.errors.contains("another agent uses the folder \(runtime)"))
            #expect(try await waiting.interrupt() == 0)

            #expect(record != nil && FileManager.default.contents(atPath: runtime + "/running.json") == record)
            let reload = try await Tool.run(["agent", "reload"], environment: environment)
            #expect(reload.status == 0, "\(reload)")
            #expect(try await first.interrupt() == 0)
        }
    }
#endif
