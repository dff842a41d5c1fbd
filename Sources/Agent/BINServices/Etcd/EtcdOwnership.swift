package import BINGossip
package import BINNode
package import BINWeb
package import Logging
import ServiceLifecycle

/// Competes for flags whose owner is decided by etcd, for clusters that need strict ownership.
///
/// The owner of a flag holds the key `opensips-bin/CLUSTER/FLAG` under a lease. It renews the lease sixteen times per
/// duration, so that most of it is left when etcd must elect a leader. The revision of the key is the fencing number.
/// Other gossip members see the owner as usual.
///
/// The owner relies on only nine tenths of each lease, so its ownership ends before etcd deletes the key.
package struct EtcdOwnership: Service {
    package struct Configuration: Sendable {
        /// The addresses of the etcd servers' HTTP gateways. If one does not answer, the next is tried.
        package var endpoints: [HTTPCall]
        package var cluster: Int32
        /// The ID of this node, which is stored as the value of the key.
        package var node: Int32
        package var flags: [FlagConfiguration]
        /// The duration of a lease, in seconds. The minimum that etcd grants is about two seconds.
        package var timeToLive = 10
        /// The user of etcd, who needs the right to read and write keys below `opensips-bin/`.
        package var login: (user: String, password: String)?
        package var logger = Logger(label: "bin.etcd")

        package init(endpoints: [HTTPCall], cluster: Int32, node: Int32, flags: [FlagConfiguration]) {
            self.endpoints = endpoints
            self.cluster = cluster
            self.node = node
            self.flags = flags
        }
    }

    private let member: GossipNode
    private let configuration: Configuration

    package init(_ member: GossipNode, _ configuration: Configuration) {
        self.member = member
        self.configuration = configuration
    }

    /// Competes for the flags until cancellation or graceful shutdown, then gives up the flags of this node.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for flag in configuration.flags {
                guard let rank = flag.preferred.firstIndex(of: configuration.node) else { continue }
                // This task is unstructured, so that it can still give up its flag after a cancellation.
                let work = Task { await self.keep(flag, rank) }
                group.addTask {
                    await withTaskCancellationOrGracefulShutdownHandler {
                        await work.value
                    } onCancelOrGracefulShutdown: {
                        work.cancel()
                    }
                }
            }
        }
    }

    private func keep(_ flag: FlagConfiguration, _ rank: Int) async {
        let key = "opensips-bin/\(configuration.cluster)/\(flag.name)"
        let third = Duration.seconds(configuration.timeToLive) / 3
        let pause = min(third / 8, .seconds(1))
        var client = EtcdClient(configuration.endpoints, login: configuration.login, timeout: third / 2)
        var isComplaining = false
        while !Task.isCancelled {
            do {
                if await member.isCandidate(for: flag.name), try await client.isFree(key) {
                    // More preferred nodes wait for a shorter time, so that they take the flag first.
                    try await Task.sleep(for: pause / 2 * rank)
                    try await own(flag, key, third, &client)
                }
                if isComplaining { configuration.logger.notice("etcd answers again") }
                isComplaining = false
                try await Task.sleep(for: pause)
            } catch is CancellationError {
                return
            } catch {
                if !isComplaining {
                    configuration.logger.warning("cannot ask etcd who owns a flag", metadata: ["reason": "\(error)"])
                }
                isComplaining = true
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    /// Takes the flag if it has no owner, and renews the lease for as long as possible.
    private func own(_ flag: FlagConfiguration, _ key: String, _ third: Duration, _ client: inout EtcdClient)
        async throws
    {
        var asked = ContinuousClock.now
        let lease = try await client.grant(seconds: configuration.timeToLive)
        let fence: UInt64?
        do {
            fence = try await client.create(key, "\(configuration.node)", lease)
        } catch {
            await giveBack(lease, client)
            throw error
        }
        guard let fence else { return try await client.revoke(lease) }
        let interval = third * 3 / 16
        var end = asked + counted(lease.seconds)
        await member.setExternal(flag.name, fence: fence, for: counted(lease.seconds), from: asked)
        while !Task.isCancelled, ContinuousClock.now < end {
            // Returns the lease soon after this node gives the flag up.
            try? await Task.sleep(until: min(asked + interval, end, .now + .milliseconds(50)))
            guard !Task.isCancelled, await member.owns(flag.name) == fence else { break }
            guard ContinuousClock.now >= asked + interval else { continue }
            asked = .now
            do {
                guard let seconds = try await client.keepAlive(lease) else { break }
                end = asked + counted(seconds)
                await member.setExternal(flag.name, fence: fence, for: counted(seconds), from: asked)
            } catch {
                // Tries again after a pause, until the lease has expired.
                configuration.logger.debug("a lease was not renewed", metadata: ["reason": "\(error)"])
                try? await Task.sleep(for: min(.milliseconds(50), third))
                asked = .now - interval
            }
        }
        let isGivenUp = !Task.isCancelled && ContinuousClock.now < end
        await member.setExternal(flag.name, fence: nil)
        await giveBack(lease, client)
        // Lets another node take the flag first.
        if isGivenUp { try await Task.sleep(for: third * 2) }
    }

    /// Ends a lease, even if the current task was cancelled. If that fails, the lease expires by itself.
    private func giveBack(_ lease: EtcdClient.Lease, _ client: EtcdClient) async {
        await Task.detached {
            var client = client
            try? await client.revoke(lease)
        }.value
    }

    /// Returns how long the owner relies on a lease: nine tenths of its duration.
    private func counted(_ seconds: Int) -> Duration { .seconds(seconds) / 10 * 9 }
}
