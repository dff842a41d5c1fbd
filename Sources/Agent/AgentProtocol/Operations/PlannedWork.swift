package import BINFormats
import ManagementProtocol

/// The drains, silences, lone owners and the pause that operators have ordered (AG-26).
///
/// Each agent keeps all of them, and merges those of the others. Of two orders about one subject, the later one counts.
package struct PlannedWork: Equatable, Sendable {
    package enum Subject: Hashable, Sendable {
        /// A host gets no tags, and may stop without an alarm.
        case drain(Int32)
        /// The agents move no tags.
        case pause
        /// A server owns its tags without a majority of the voters.
        case alone(Int32)
        /// The findings of a rule raise no alarm: those at one node, or all.
        case silence(rule: String, node: Int32?)
    }

    package struct Order: Equatable, Sendable {
        package let subject: Subject
        /// The Unix time at which the order was given, in milliseconds.
        package var time: Int64
        package var reason = ""
        /// The Unix time of the end, in seconds; nil if it lasts until it is revoked.
        package var until: Int64?
        /// Whether the order only ends an earlier one.
        package var isRevocation = false

        package func isActive(at milliseconds: Int64) -> Bool {
            !isRevocation && until.map { milliseconds < $0 * 1000 } ?? true
        }

        /// The time of the latest change up to a moment: the order itself, or its expiry.
        fileprivate func change(upTo milliseconds: Int64) -> Int64 {
            isActive(at: milliseconds) ? time : max(time + (until == nil ? 0 : 1), (until ?? 0) * 1000)
        }

        fileprivate func replaces(_ other: Order) -> Bool {
            (time, reason.utf8.count, json.text) > (other.time, other.reason.utf8.count, other.json.text)
        }
    }

    /// The orders, the latest first.
    package private(set) var orders: [Order] = []

    /// The largest number of orders, and of bytes in a reason. All orders must fit into the state of a gossip member.
    package static let limit = (orders: 24, reason: 160)
    /// The time for which an ended order is kept, so that an agent which was away does not bring it back.
    private static let retention: Int64 = 30 * 86_400_000
    private static let format = "opensips-bin planned work"

    package init() {}

    package func active(at now: Int64) -> [Order] { orders.filter { $0.isActive(at: now) } }

    package func order(for subject: Subject, at now: Int64) -> Order? {
        active(at: now).first { $0.subject == subject }
    }

    /// Adds an order, or replaces that of the same subject. Returns false if too many are active.
    /// - Parameter seconds: the duration; nil for no end.
    package mutating func give(_ subject: Subject, reason: String, for seconds: Int64?, at now: Int64) -> Bool {
        guard active(at: now).count(where: { $0.subject != subject }) < Self.limit.orders else { return false }
        let until = seconds.map { min(now / 1000 + min($0, JSONValue.latestTime), JSONValue.latestTime) }
        merge([Order(subject: subject, time: nextTime(of: subject, now), reason: reason, until: until)], at: now)
        return true
    }

    package mutating func revoke(_ subject: Subject, at now: Int64) {
        merge([Order(subject: subject, time: nextTime(of: subject, now), isRevocation: true)], at: now)
    }

    /// The clock of an agent that gave an earlier order may be ahead.
    private func nextTime(of subject: Subject, _ now: Int64) -> Int64 {
        max(now, orders.first { $0.subject == subject }.map { $0.change(upTo: now) + 1 } ?? 0)
    }

    package mutating func merge(_ others: [Order], at now: Int64) {
        let latest = Dictionary((orders + others).map { ($0.subject, $0) }) { $0.replaces($1) ? $0 : $1 }
        let all = latest.values.sorted { $0.replaces($1) }
        let ended = all.filter { !$0.isActive(at: now) && now - $0.change(upTo: now) < Self.retention }
        orders = (all.filter { $0.isActive(at: now) } + ended).prefix(Self.limit.orders).sorted { $0.replaces($1) }
    }

    /// Brings the drains into line with the orders of failover (FO-9), which lack a reason and an end.
    /// - Parameter known: the latest such order for each node.
    /// - Returns: the orders that failover lacks.
    package mutating func reconcile(with known: [Int32: (isDrained: Bool, time: Int64)], at now: Int64)
        -> [Int32: (isDrained: Bool, time: Int64)]
    {
        var missing: [Int32: (isDrained: Bool, time: Int64)] = [:]
        var adopted = known.filter { $1.isDrained }
        for order in orders {
            guard case .drain(let node) = order.subject else { continue }
            let own = (isDrained: order.isActive(at: now), time: order.change(upTo: now))
            let other = known[node] ?? (false, 0)
            adopted[node] = nil
            guard own.isDrained != other.isDrained else { continue }
            if own.time >= other.time {
                missing[node] = (own.isDrained, max(own.time, other.time + 1))
            } else {
                adopted[node] = other
            }
        }
        merge(adopted.map { Order(subject: .drain($0), time: $1.time, isRevocation: !$1.isDrained) }, at: now)
        return missing
    }

    // MARK: Bytes

    /// Returns the content of the file, and the value in the gossip.
    /// - Parameter node: the id of the agent. It needs that at its next start, before its server answers.
    package func bytes(of node: Int32?) -> [UInt8] {
        let object: JSONValue = [
            "format": .string(Self.format), "version": 1, "node": node.map { .of($0) } ?? .null,
            "orders": .array(orders.map(\.json)),
        ]
        return Array((object.text + "\n").utf8)
    }

    /// Parses the result of ``bytes(of:)``. Leaves out the kinds of orders that only later versions know.
    package static func parse(_ bytes: [UInt8]) throws(StoredFault) -> (node: Int32?, orders: [Order]) {
        let object = try JSONValue(bytes, format: format, version: 1)
        guard let items = object["orders"]?.array else { throw .damaged }
        return (object["node"]?.int32, items.prefix(limit.orders).compactMap(Order.init))
    }
}

extension PlannedWork.Order {
    package var json: JSONValue {
        let (kind, rule, node): (String, String?, Int32?) =
            switch subject {
            case .drain(let node): ("drain", nil, node)
            case .pause: ("pause", nil, nil)
            case .alone(let node): ("alone", nil, node)
            case .silence(let rule, let node): ("silence", rule, node)
            }
        return [
            "kind": .string(kind), "node": node.map { .of($0) } ?? .null, "rule": rule.map { .string($0) } ?? .null,
            "reason": .string(reason), "until": until.map { .of($0) } ?? .null, "given": .of(time),
            "revoked": .bool(isRevocation),
        ]
    }

    package init?(_ object: JSONValue) {
        let node = object["node"]?.int32
        switch (object.text(of: "kind"), node) {
        case ("drain", let node?): subject = .drain(node)
        case ("pause", _): subject = .pause
        case ("alone", let node?): subject = .alone(node)
        case ("silence", _): subject = .silence(rule: object.text(of: "rule").prefix(bytes: 40), node: node)
        default: return nil
        }
        guard let time = object["given"]?.integer, (0...JSONValue.latestTime * 1000).contains(time) else { return nil }
        self.time = time
        reason = object.text(of: "reason").prefix(bytes: PlannedWork.limit.reason)
        until = object["until"]?.unixTime
        isRevocation = object["revoked"] == .bool(true)
    }

    /// The order without its end and its reason, such as "node 2 is drained".
    package var statement: String {
        switch subject {
        case .drain(let node): "node \(node) is drained"
        case .pause: "failover is paused"
        case .alone(let node): "node \(node) owns its tags without a majority"
        case .silence(let rule, let node): "the rule \(rule) is silenced" + (node.map { " on node \($0)" } ?? "")
        }
    }

    /// The statement with the reason.
    package var phrase: String { statement + (reason.isEmpty ? "" : " (\(reason))") }
}
