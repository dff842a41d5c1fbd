#if Redis
    import BINWire
    import Foundation
    import TestSupport
    import Testing

    @testable import BINStore

    /// The Redis servers of a test, on free ports and in a temporary folder.
    final class RedisServers {
        /// Whether redis-server is installed.
        static let areInstalled = FileManager.default.isExecutableFile(atPath: server)
        private static let server = "/usr/bin/redis-server"

        private let directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        private var processes: [HostAndPort: Process] = [:]
        private(set) var addresses: [HostAndPort] = []
        private let isCluster: Bool
        private let login: RedisLogin

        /// The servers with their login.
        var location: RedisLocation { RedisLocation(addresses, login: login) }

        /// Starts `count` servers, standalone or for a cluster. With TLS, the file of the trusted roots also has their
        /// certificate and key.
        init(_ count: Int, cluster: Bool, login: RedisLogin = RedisLogin()) async throws {
            isCluster = cluster
            self.login = login
            try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
            for _ in 0..<count {
                let address = HostAndPort("127.0.0.1", TestPort.next())
                addresses.append(address)
                try start(address)
            }
            for address in addresses {
                try await RedisServers.wait { try RedisServers.ask(address, "PING", login).string == "PONG" }
            }
        }

        deinit {
            for process in processes.values where process.isRunning {
                Foundation.kill(process.processIdentifier, SIGKILL)
            }
            for process in processes.values { process.waitUntilExit() }
            try? FileManager.default.removeItem(at: directory)
        }

        private func start(_ address: HostAndPort) throws {
            let process = Process()
            process.executableURL = URL(fileURLWithPath: RedisServers.server)
            var arguments = ["--port", "\(address.port)", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"]
            arguments += ["--dir", directory.path, "--daemonize", "no"]
            if let roots = login.trustRoots, login.usesTLS {
                arguments += ["--port", "0", "--tls-port", "\(address.port)"]
                arguments += ["--tls-auth-clients", login.certificate == nil ? "no" : "yes"]
                arguments += ["--tls-cert-file", roots, "--tls-key-file", roots, "--tls-ca-cert-file", roots]
            }
            if let password = login.password {
                let rights = ["on", ">\(password)", "~*", "&*", "+@all"]
                arguments += login.user.isEmpty ? ["--requirepass", password] : ["--user", login.user] + rights
                if !login.user.isEmpty { arguments += ["--user", "default", "off"] }
            }
            if isCluster {
                arguments += ["--cluster-enabled", "yes", "--cluster-config-file", "nodes-\(address.port).conf"]
                arguments += ["--cluster-node-timeout", "1000", "--cluster-replica-validity-factor", "0"]
                arguments += ["--repl-diskless-sync-delay", "0", "--cluster-port", "\(address.port + 1)"]
            }
            process.arguments = arguments
            process.standardOutput = FileHandle.nullDevice
            process.standardError = FileHandle.nullDevice
            try process.run()
            processes[address] = process
        }

        /// Starts a Sentinel that knows the first server as `main`, and returns its address.
        /// - Parameter settings: further lines of its configuration.
        func startSentinel(_ settings: String = "") async throws -> HostAndPort {
            let (address, file) = (
                HostAndPort("127.0.0.1", TestPort.next()), directory.appendingPathComponent("sentinel.conf")
            )
            try
                "port \(address.port)\nbind 127.0.0.1\nsentinel monitor main 127.0.0.1 \(addresses[0].port) 2\n\(settings)\n"
                .write(to: file, atomically: false, encoding: .utf8)
            let process = Process()
            process.executableURL = URL(fileURLWithPath: RedisServers.server)
            process.arguments = [file.path, "--sentinel"]
            process.standardOutput = FileHandle.nullDevice
            try process.run()
            processes[address] = process
            try await RedisServers.wait {
                try RedisConnection(unauthenticated: address, RedisLogin()).ask(["PING"]) != .null
            }
            return address
        }

        /// Joins the servers to a cluster of three primaries with one replica each.
        func join() async throws {
            let process = Process()
            process.executableURL = URL(fileURLWithPath: "/usr/bin/redis-cli")
            process.arguments =
                ["--cluster", "create"] + addresses.map { "\($0)@\($0.port + 1)" }
                + ["--cluster-replicas", "1", "--cluster-yes"]
            process.standardOutput = FileHandle.nullDevice
            process.standardError = FileHandle.nullDevice
            try process.run()
            process.waitUntilExit()
            try #require(process.terminationStatus == 0)
            for address in addresses {
                try await RedisServers.wait {
                    let info = try RedisServers.ask(address, "CLUSTER INFO").string ?? ""
                    return info.contains("cluster_state:ok")
                        && info.contains("cluster_known_nodes:\(self.addresses.count)")
                }
            }
            // Waits until every replica has all data, so that a test can stop any server.
            for address in addresses {
                try await RedisServers.wait {
                    let info = try RedisServers.ask(address, "INFO replication").string ?? ""
                    return info.contains("role:master")
                        ? info.contains("state=online") : info.contains("link_status:up")
                }
            }
        }

        /// Returns the servers that are primaries now.
        func primaries() throws -> [HostAndPort] {
            try addresses.filter { address in
                guard processes[address]?.isRunning == true else { return false }
                return (try RedisServers.ask(address, "INFO replication").string ?? "").contains("role:master")
            }
        }

        func kill(_ address: HostAndPort) {
            guard let process = processes[address] else { return }
            Foundation.kill(process.processIdentifier, SIGKILL)
            process.waitUntilExit()
        }

        /// Starts a killed server again. It keeps its cluster configuration but no data.
        func restart(_ address: HostAndPort) throws { try start(address) }

        /// Sends a command to one server.
        static func ask(
            _ address: HostAndPort, _ words: String, _ login: RedisLogin = RedisLogin()
        ) throws -> RedisReply {
            try RedisConnection(address, of: RedisLocation([address], login: login))
                .run([words.split(separator: " ").map { Array($0.utf8) }])[0]
        }

        static func wait(seconds: Int = 60, _ condition: () throws -> Bool) async throws {
            let end = ContinuousClock.now + .seconds(seconds)
            while true {
                if (try? condition()) == true { return }
                try #require(ContinuousClock.now < end, "the condition did not hold in time")
                try await Task.sleep(for: .milliseconds(50))
            }
        }
    }
#endif
