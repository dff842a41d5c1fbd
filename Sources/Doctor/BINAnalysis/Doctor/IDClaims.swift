import BINCapture
import BINWire

/// Finds node ids that several servers use. PINGs and PONGs are never forwarded, so their source is their sender.
struct IDClaims: Sendable {
    /// The packets in which the server at an address used an id.
    struct Claim: Sendable {
        var address: IPAddress
        var destination: IPAddress
        var pings: Attempts
    }

    struct SharedID: Sendable {
        var node: Int32
        var claims: [Claim]
    }

    private struct Key: Hashable {
        var cluster: Int32
        var node: Int32
        var destination: IPAddress
    }

    private var claims: [Key: [IPAddress: Attempts]] = [:]
    /// The ids that were used at each address.
    private var ids: [IPAddress: Set<Int32>] = [:]
    /// The ports of PINGs, by destination: of those from the same address, and of the others.
    private var ports: [IPAddress: (own: Set<UInt16>, others: Set<UInt16>)] = [:]
    /// The addresses from which packets with one id came to one endpoint, by their source port.
    private var sources: [Connection: Set<IPAddress>] = [:]

    private struct Connection: Hashable {
        var node: Int32
        var port: UInt16
        var destination: IPEndpoint
    }

    private static let limit = 16

    /// The addresses under which one connection was seen. Two servers hardly choose the same port for theirs.
    var translations: [Set<IPAddress>] { Array(Set(sources.values.filter { $0.count > 1 })) }

    mutating func note(_ node: Int32, in cluster: Int32, isPing: Bool, _ origin: PacketOrigin) {
        let (source, destination) = (origin.source.address, origin.destination.address)
        let key = Key(cluster: cluster, node: node, destination: destination)
        guard claims[key].map({ $0.count < Self.limit }) ?? (claims.count < ClusterObserver.limit) else { return }
        claims[key, default: [:]][source].add(origin.time)
        let connection = Connection(node: node, port: origin.source.port, destination: origin.destination)
        if origin.source.port > origin.destination.port,
            sources[connection].map({ $0.count < Self.limit }) ?? (sources.count < ClusterObserver.limit)
        {
            sources[connection, default: []].insert(source)
        }
        if ids[source]?.count ?? 0 < Self.limit { ids[source, default: []].insert(node) }
        var known = ports[destination] ?? ([], [])
        guard isPing, known.own.count + known.others.count < Self.limit else { return }
        if source == destination {
            known.own.insert(origin.destination.port)
        } else {
            known.others.insert(origin.destination.port)
        }
        ports[destination] = known
    }

    /// The ids in use at two addresses at the same time, or by a server that takes itself for another node.
    var shared: [SharedID] {
        var found: [Int32: [Claim]] = [:]
        let translations = translations
        let keys = claims.keys.sorted {
            $0.destination == $1.destination ? $0.cluster < $1.cluster : $0.destination.isBefore($1.destination)
        }
        for key in keys {
            let all = (claims[key] ?? [:]).sorted { $0.key.isBefore($1.key) }.map {
                Claim(address: $0.key, destination: key.destination, pings: $0.value)
            }
            // A server that moves to another address does not use both at once.
            let rivals = all.filter { one in
                all.contains { other in
                    other.address != one.address && other.pings.last.seconds(since: one.pings.first) > 1
                        && one.pings.last.seconds(since: other.pings.first) > 1
                        && !translations.contains { $0.isSuperset(of: [one.address, other.address]) }
                }
            }
            let own = all.filter { $0.address == key.destination && $0.pings.count > 1 && pingsItself($0.address) }
            let best = rivals.isEmpty ? own : rivals
            if best.count > found[key.node]?.count ?? 0 { found[key.node] = best }
        }
        return found.sorted { $0.key < $1.key }.map { SharedID(node: $0.key, claims: $0.value) }
    }

    /// Returns whether the only server at an address sends PINGs to the port at which it gets those of others.
    private func pingsItself(_ address: IPAddress) -> Bool {
        ids[address]?.count == 1 && ports[address].map { !$0.own.isDisjoint(with: $0.others) } == true
    }
}

extension IPAddress {
    /// An order for results that must not depend on hashing.
    func isBefore(_ other: IPAddress) -> Bool { (high, low) < (other.high, other.low) }
}
