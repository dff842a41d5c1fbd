import BINFormats
import ManagementProtocol
import Phrases

/// The owners and voters of the tags that the agents move, as `/failover` has them.
struct FailoverView: Sendable {
    let json: JSONValue

    var tags: [JSONValue] { json["tags"]?.array ?? [] }
    var voters: [Int32] { (json["nodes"]?.array ?? []).compactMap { $0["node"]?.int32 } }
    /// The nodes that can have a tag.
    var servers: Set<Int32> { Set(tags.flatMap { ids("preference", of: $0) }) }

    private func state(of node: Int32) -> JSONValue? { json["nodes"]?.array?.first { $0["node"]?.int32 == node } }

    func isAlive(_ node: Int32) -> Bool { state(of: node)?["status"] == "alive" }

    private func ids(_ name: String, of tag: JSONValue) -> [Int32] { (tag[name]?.array ?? []).compactMap(\.int32) }

    /// Returns why a tag would have no owner while a host is off, as a phrase after "because"; nil if all would have one.
    /// - Parameter drained: the hosts that may be off at the same time.
    func need(for node: Int32, besides drained: Set<Int32>) -> String? {
        func staysOn(_ other: Int32) -> Bool { other != node && isAlive(other) && !drained.contains(other) }
        for tag in tags {
            let (name, servers, voters) = (tag.text(of: "tag"), ids("preference", of: tag), ids("voters", of: tag))
            let others = servers.filter { staysOn($0) && state(of: $0)?["server"] == "ready" }
            if servers.contains(node), others.allSatisfy(ids("unsound", of: tag).contains) {
                return "no other server can take the tag \(name)"
                    + (others.first.map { "; node \($0) fails its checks" } ?? "")
            }
            if tag["policy"] == "quorum", voters.contains(node), voters.count(where: staysOn) * 2 <= voters.count {
                let absent = voters.filter { $0 != node && !staysOn($0) }.map { "node \($0) is drained or not heard" }
                return "the tag \(name) needs its vote" + (absent.isEmpty ? "" : " while \(absent.listed)")
            }
        }
        return nil
    }

    /// Returns why a tag could have two owners or none at the end of a pause, in the same form.
    var obstacleToResuming: String? {
        for tag in tags where tag["owner"] == .null {
            let name = tag.text(of: "tag")
            if let silent = ids("preference", of: tag).first(where: { !isAlive($0) }) {
                return "node \(silent) may have the tag \(name), and its agent is not heard"
            }
            if let unread = ids("preference", of: tag).first(where: { state(of: $0)?["server"] == "unknown" }) {
                return "node \(unread) may have the tag \(name), and its agent has not read the server yet"
            }
            if let holder = ids("activeOn", of: tag).first {
                return "node \(holder) has no lease on the tag \(name) yet"
            }
        }
        return nil
    }

    /// Returns why a server has just lost a tag, in the same form; nil if that is unknown.
    func reason(forLossOf tag: JSONValue, by node: Int32, at now: Int64) -> String? {
        let loss = tag["losses"]?.array?.first { $0["node"]?.int32 == node && $0["time"]?.integer ?? 0 > now - 15 }
        if let loss { return loss.text(of: "reason") }
        return isAlive(node) ? nil : "its agent was not heard"
    }
}
