import BINFormats
import BINGossip
import BINNode
import BINWeb
import ManagementProtocol
import NIOHTTP1

extension GossipSite {
    func state(_ key: [UInt8]?, _ selection: MemberSelection) async -> HTTPResponse {
        let (member, now) = await node.snapshot
        // Writes the keys of one member at a time, because all together can take hundreds of megabytes.
        return .json([], "state") { append in
            for id in member.nodes(in: selection) {
                for entry in member.sharedKeys(of: id, named: key, at: now) {
                    try await append([
                        "node": .of(id), "key": .of(bytes: entry.key), "value": .of(bytes: entry.value),
                        "status": .string("\(entry.status)"),
                        "lifetime": entry.lifetime.map { .of($0.components.seconds + 1) } ?? .null,
                    ])
                }
            }
        }
    }

    func value(of key: [UInt8], _ selection: MemberSelection) async -> HTTPResponse {
        let (current, former) = await node.read { member, now in
            let all = member.nodes(in: selection).lazy.flatMap { member.sharedKeys(of: $0, named: key, at: now) }
            return (
                member.currentValue(of: key, among: selection, at: now),
                all.first { $0.status == .down || $0.status == .left }
            )
        }
        if let current {
            return HTTPResponse(status: .ok, type: "text/plain; charset=utf-8", body: .bytes(current.value))
        }
        return former.map { .text(.gone, "node \($0.node) had the key, but is down") }
            ?? .text(.notFound, "the key does not exist")
    }

    func change(_ key: [UInt8], _ request: HTTPRequest) async -> HTTPResponse {
        let seconds = request.value("lifetime").map { Int32($0) ?? 0 }
        guard seconds.map(ScriptWrite.lifetimes.contains) ?? true else {
            return .text(
                .badRequest, "lifetime must be a number of seconds from 1 to \(ScriptWrite.lifetimes.upperBound)")
        }
        do throws(GossipStateError) {
            try await node.share(
                key, request.method == .PUT ? request.body : nil, lifetime: seconds.map { .seconds($0) },
                replaces: replaces)
        } catch {
            switch error {
            case .badKey:
                return .text(.badRequest, "the key is empty, longer than 128 bytes, or one that gossip uses itself")
            case .full:
                return .text(
                    .insufficientStorage, "a node has at most 10,000 keys and 4 MiB, and a value at most 16,384 bytes")
            case .hasLeft: return .text(.serviceUnavailable, "the node has left the gossip")
            }
        }
        let isLeftOut =
            replaces && request.method == .PUT && (request.body.isEmpty || !ScriptWrite.fits(key, request.body))
        return .text(
            .ok, isLeftOut ? "ok, but routing scripts get only texts of 1 to \(ScriptWrite.longest.value) bytes" : "ok")
    }
}
