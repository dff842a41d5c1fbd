import BINMember
import Scheduling
import ServiceLifecycle

/// A service that opens a resource, and uses it. After a failure of either step, it reports the reason and begins again.
///
/// It ends only at a shutdown, or if `use` returns.
package struct Duty<Resource: Sendable>: Service {
    private let key: FailingDuties.Key
    private let failing: FailingDuties
    private let open: @Sendable () async throws -> Resource
    private let use: @Sendable (Resource) async throws -> Void
    /// The result of an attempt before the start of the service.
    private let early = SharedValue<Result<Resource, any Error>?>(nil)

    private static var shortestPause: Duration { .milliseconds(500) }
    /// The time for which `use` must last before a failure ends. A file can open, and still refuse the first write.
    private static var trial: Duration { .seconds(1) }

    /// - Parameters:
    ///   - instance: tells the duties with one name apart.
    ///   - open: a shutdown cancels it.
    ///   - use: sees a shutdown as any service does.
    package init(
        _ name: DutyName, instance: Int = 0, in failing: FailingDuties,
        open: @escaping @Sendable () async throws -> Resource,
        use: @escaping @Sendable (Resource) async throws -> Void
    ) {
        key = FailingDuties.Key(name: name, instance: instance)
        self.failing = failing
        self.open = open
        self.use = use
    }

    /// Returns the duty with a first attempt that the caller has made.
    package func after(_ attempt: Result<Resource, any Error>) -> Duty {
        early.act { $0 = attempt }
        return self
    }

    /// Makes the first attempt now, for a resource that must be ready when the process says that it has started.
    /// - Parameter isFinal: returns whether an error shows an invalid configuration. It is then thrown.
    package func tried(isFinal: (any Error) -> Bool = { _ in false }) async throws -> Duty {
        do { return after(.success(try await open())) } catch  where !isFinal(error) { return after(.failure(error)) }
    }

    func run() async throws {
        defer { failing.forget(key) }
        var pause = Duration.zero
        while true {
            let attempt = Stages<Resource> { [pause] in
                if let result = early.act({ $0.take() }) { return try result.get() }
                if pause > .zero { try await Task.wait(for: pause) }
                return try await open()
            } then: { resource in
                async let _ = endFailureAfterTrial()
                try await use(resource)
            }
            do { return try await attempt.run() } catch  where !Task.isCancelled {
                let isNew = failing.note("\(error)", of: key)
                pause = isNew ? Self.shortestPause : min(pause * 2, key.name.longestPause)
            }
        }
    }

    private func endFailureAfterTrial() async {
        if (try? await Task.wait(for: Self.trial)) != nil { failing.noteWorking(key) }
    }
}
