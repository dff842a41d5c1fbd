import Foundation

/// A Redis server without persistence, which runs as long as this object exists.
package final class RedisServer {
    struct Failure: Error, CustomStringConvertible { let description: String }

    package let port = UInt16.random(in: 20_000..<32_000)
    private let process = Process()

    /// - Parameter options: further arguments of `redis-server`.
    package init(options: [String] = []) throws {
        guard FileManager.default.isExecutableFile(atPath: "/usr/bin/redis-server") else {
            throw Failure(description: "/usr/bin/redis-server is not installed")
        }
        process.executableURL = URL(fileURLWithPath: "/usr/bin/redis-server")
        process.arguments = ["--port", "\(port)", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"] + options
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        for _ in 0..<100 {
            if (try? RedisConnection(port: port)) != nil { return }
            usleep(50_000)
        }
        throw Failure(description: "redis-server does not answer")
    }

    package var memory: Int { residentMemory(of: "\(process.processIdentifier)") }

    /// Runs `redis-cli` with arguments and a file as its input, and returns its output.
    @discardableResult
    package func ask(_ arguments: String..., input: URL? = nil) throws -> String {
        let (client, output) = (Process(), Pipe())
        client.executableURL = URL(fileURLWithPath: "/usr/bin/redis-cli")
        client.arguments = ["-p", "\(port)"] + arguments
        client.standardInput = try input.map(FileHandle.init(forReadingFrom:))
        client.standardOutput = output
        try client.run()
        defer { client.waitUntilExit() }
        return String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    }

    /// The processor time of the server and of its ended children, in seconds.
    package var processorTime: Double {
        get throws {
            try ask("info", "cpu").matches(of: /used_cpu_(?:sys|user)(?:_children)?:([0-9.]+)/)
                .reduce(0) { $0 + (Double($1.1) ?? 0) }
        }
    }

    // Sends SIGKILL, because the child may have inherited a signal mask that blocks SIGTERM.
    deinit { kill(process.processIdentifier, SIGKILL) }
}

/// Returns the resident memory of a process in bytes.
package func residentMemory(of process: String) -> Int {
    let status = (try? String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8)) ?? ""
    let line = status.split(separator: "\n").first { $0.hasPrefix("VmRSS:") }
    return (line?.split(separator: " ").dropLast().last).flatMap { Int($0) }.map { $0 * 1024 } ?? 0
}

/// A Redis connection that sends one command at a time and waits for the response.
package final class RedisConnection {
    private let descriptor: Int32
    private var buffer = [UInt8](repeating: 0, count: 4096)

    package init(port: UInt16) throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let result = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard result == 0 else {
            close(descriptor)
            throw RedisServer.Failure(description: "no connection to Redis")
        }
        var on: Int32 = 1
        setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, socklen_t(MemoryLayout<Int32>.size))
    }

    deinit { close(descriptor) }

    package static func command(_ words: [String]) -> [UInt8] {
        Array(("*\(words.count)\r\n" + words.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()).utf8)
    }

    /// Sends a command and waits for the first bytes of the response.
    @discardableResult
    package func ask(_ command: [UInt8]) -> Int {
        _ = command.withUnsafeBytes { send(descriptor, $0.baseAddress, $0.count, 0) }
        return receive()
    }

    @discardableResult
    package func receive() -> Int { recv(descriptor, &buffer, buffer.count, 0) }
}
