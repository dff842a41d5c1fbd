import BINTransport
package import BINWeb
package import Scheduling
package import ServiceLifecycle

/// One thing that a process does for as long as it runs. A ``ServiceRunner`` runs any number of parts together.
package struct ServicePart: Sendable {
    package typealias Site = @Sendable (HTTPRequest) async -> HTTPResponse
    package typealias Action = @Sendable () async -> Void

    /// The services, in the order in which they start. They stop in the opposite order.
    package var services: [any Service]
    /// Answers HTTP requests. Returns status 404 or 405 for the paths of other parts.
    package var site: Site?
    /// Returns the present rule of access to the port, if the part's settings have one.
    package var access: (@Sendable () -> HTTPAccess)?
    /// The number of HTTP connections that the part needs, also from one address; nil for the usual limits.
    var connections: Int?
    /// The actions for SIGHUP.
    package var reloads: [Action]
    /// Returns if the part works, and hangs if it hangs.
    var check: Action
    /// The time after which systemd must end a process that hangs; nil for that of the unit.
    var watchdog: Duration?
    /// Gets the failures of the HTTP port, which is then a ``Duty``; nil if such a failure ends the process.
    var failing: FailingDuties?
    /// Called after all services have ended.
    var end: @Sendable () -> Void

    package init(
        services: [any Service], site: Site? = nil, connections: Int? = nil, reloads: [Action] = [],
        check: @escaping Action = {}, watchdog: Duration? = nil, failing: FailingDuties? = nil,
        end: @escaping @Sendable () -> Void = {}
    ) {
        (self.services, self.site, self.connections, self.reloads) = (services, site, connections, reloads)
        (self.check, self.watchdog, self.failing, self.end) = (check, watchdog, failing, end)
    }
}

/// A service that is cancelled when its turn to stop comes. If it ends before, the process ends.
package struct Job: Service {
    private let body: @Sendable () async throws -> Void

    package init(_ body: @escaping @Sendable () async throws -> Void) { self.body = body }

    /// Returns a service that does not end the process when its work is done.
    package static func once(_ body: @escaping @Sendable () async throws -> Void) -> Job {
        Job {
            try await body()
            while true { try await Task.wait(for: .seconds(3600)) }
        }
    }

    /// Returns a service that reports the events of a node, and ends the process only if the output is closed.
    ///
    /// The events also end when the node fails. A shutdown at that moment would cancel the node, and hide its error.
    static func reporting(to output: any EventOutput, _ body: @escaping @Sendable () async -> Void) -> Job {
        Job {
            await body()
            while !output.isClosed { try await Task.wait(for: .seconds(3600)) }
        }
    }

    package func run() async throws {
        try await cancelWhenGracefulShutdown {
            do { try await body() } catch  where Task.isCancelled {}
        }
    }
}

/// A service that waits for something, and then runs others. A shutdown cancels the wait, but lets the others stop in turn.
package struct Stages<Value: Sendable>: Service {
    let wait: @Sendable () async throws -> Value
    let then: @Sendable (Value) async throws -> Void

    package init(
        wait: @escaping @Sendable () async throws -> Value, then: @escaping @Sendable (Value) async throws -> Void
    ) {
        (self.wait, self.then) = (wait, then)
    }

    package func run() async throws {
        // `cancelWhenGracefulShutdown` returns only after a task of the concurrency pool has run, for which virtual time does not wait.
        let shutdown = Published(false)
        let value: Value? = try await withGracefulShutdownHandler {
            do {
                return try await race([
                    { try await wait() },
                    {
                        try await shutdown.wait { $0 }
                        return nil
                    },
                ])
            } catch  where Task.isCancelled {
                return nil
            }
        } onGracefulShutdown: {
            shutdown.update { $0 = true }
        }
        if let value { try await then(value) }
    }
}

/// Runs a service with another runtime, such as an `EventThread`.
package struct Hosted: Service {
    let runtime: any Runtime
    let service: any Service

    package init(runtime: any Runtime, service: any Service) { (self.runtime, self.service) = (runtime, service) }

    package func run() async throws { try await runtime.run { try await service.run() } }
}

extension Runtime {
    package func hosting(_ services: [any Service]) -> [any Service] {
        services.map { Hosted(runtime: self, service: $0) }
    }
}

/// The reason why a service cannot run, as a sentence.
package struct ServiceFailure: Error, CustomStringConvertible {
    package let description: String

    package init(description: String) { self.description = description }
}

/// Gives the failure of a socket a sentence that says what was tried.
struct Listening: Service {
    let service: any Service
    /// A phrase such as "cannot listen at bin:10.0.0.1:5555".
    let failure: String

    func run() async throws {
        do { try await service.run() } catch {
            throw ServiceFailure(description: "\(failure): \(SocketFailure(error))")
        }
    }
}
