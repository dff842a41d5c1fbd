import BINAnalysis
import BINCapture
package import BINManagement
import BINMessages
import BINNode
package import BINReplica
import BINWire

extension ServerGroup {
    /// The latest broadcast of each node. The management interface tells only the sums.
    package struct Broadcasts: Sendable {
        fileprivate var profiles: [[String?]: [Int32: Int]] = [:]
        fileprivate var pipes: [String: (flags: PipeFlags, nodes: [Int32: Int])] = [:]
        /// The reason why the traffic could not be read.
        package fileprivate(set) var obstacle: String?
        private var consumer = ReplicationConsumer()

        private static let limit = 1 << 20

        fileprivate mutating func receive(_ bytes: RawSpan, _ header: PacketHeader) {
            guard profiles.count + pipes.count < Self.limit, let node = (try? OpenedPacket(bytes, header))?.node else {
                return
            }
            for event in (try? consumer.events(of: bytes, header)) ?? [] {
                switch event.change {
                case .profileCounts(let counts):
                    for count in counts {
                        profiles[[count.profile, count.value], default: [:]][node] = Int(count.count)
                    }
                case .pipeCounts(let counts):
                    for count in counts {
                        pipes[count.name, default: (count.flags, [:])].nodes[node] = Int(count.count)
                    }
                default: break
                }
            }
        }
    }

    package func broadcasts(in cluster: Int32?, for duration: Duration) async -> Broadcasts {
        let heard = SharedValue(Broadcasts())
        do throws(ServerFailure) {
            guard let traffic = await LocalTraffic(of: self) else { throw ServerFailure(LocalTraffic.elsewhere) }
            try await traffic.watch(cluster: cluster, for: duration) { bytes, header, _ in
                heard.act { $0.receive(bytes, header) }
            }
        } catch {
            heard.act { $0.obstacle = error.description }
        }
        return heard.act { $0 }
    }

    /// Returns the profiles of the first server, or one of them.
    package func profiles(named name: String?, _ heard: Broadcasts) async throws -> [ProfileRecord] {
        let counts = try await servers.first?.ask { try await $0.profiles(named: name, within: timeout) } ?? []
        return counts.sorted { ($0.profile, $0.value ?? "") < ($1.profile, $1.value ?? "") }.map {
            ProfileRecord(
                profile: $0.profile, value: $0.value, total: Int($0.count),
                nodes: heard.profiles[[$0.profile, $0.value]] ?? [:], time: ReplicaTime(CaptureTime.now))
        }
    }

    /// Returns the pipes of the first server, or one of them.
    package func pipes(named name: String?, _ heard: Broadcasts) async throws -> [PipeRecord] {
        let counts = try await servers.first?.ask { try await $0.pipes(named: name, within: listTimeout) } ?? []
        return counts.sorted { $0.name < $1.name }.map {
            PipeRecord(
                name: $0.name, algorithm: $0.algorithm, limit: $0.limit, flags: heard.pipes[$0.name]?.flags ?? [],
                total: Int($0.count), nodes: heard.pipes[$0.name]?.nodes ?? [:], time: ReplicaTime(CaptureTime.now))
        }
    }
}
