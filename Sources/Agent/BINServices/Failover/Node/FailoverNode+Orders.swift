import BINFailover
import BINMember
import BINMessages
import BINNode
import BINTransport
import LibC
import Logging
import NIOPosix

// The orders of operators (FO-9).

extension FailoverNode {
    func followOrders() async {
        for await change in orders {
            guard let value = change.value, let order = Order(key: change.key, value: value) else { continue }
            switch order.content {
            case .drain: await obeyDrains()
            case .move(let tag, let node):
                // A node that starts also receives orders that were carried out long ago.
                let isOld = clock.now < startedAt.advanced(by: configuration.lease) || order.time <= moves[tag] ?? 0
                moves[tag] = max(order.time, moves[tag] ?? 0)
                guard !isOld else { continue }
                act { $0.move(tag, to: node, at: $1) }
            }
        }
    }

    private func obeyDrains() async {
        for (node, order) in await gossip.drains {
            // Each node repeats the latest order, so that it survives a restart of the node that was asked.
            if await gossip.value(order.key, of: configuration.server) != order.value {
                try? await gossip.set(order.key, to: order.value)
            }
            if node == configuration.server { act { $0.setDrained(order.content == .drain(node, true), at: $1) } }
        }
        await storeOrders()
    }

    private static let fileHeader = "opensips-bin failover orders 1"

    /// Announces the orders of the last run again, and obeys them.
    func restoreOrders() async {
        guard let path = configuration.orderFile else { return }
        let bytes: [UInt8]
        do {
            bytes = try await NIOThreadPool.singleton.offload { try WholeFile(path).contents(upTo: 1 << 16) }
        } catch {
            if (error as? SystemError)?.code != ENOENT { configuration.logger.error("cannot read \(path): \(error)") }
            return
        }
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        guard lines.first?.elementsEqual(Self.fileHeader.utf8) == true else {
            return configuration.logger.error("cannot read \(path): it is damaged, or of a later version")
        }
        for line in lines.dropFirst() {
            let parts = line.split(separator: UInt8(ascii: " "), maxSplits: 1).map(Array.init)
            guard parts.count == 2, let order = Order(key: parts[0], value: parts[1]), case .drain = order.content
            else {
                continue
            }
            storedOrders.insert(order)
            try? await gossip.set(order.key, to: order.value)
            if order.content == .drain(configuration.server, true) {
                configuration.logger.notice("the server is still drained, as \(path) says; 'failover resume' ends that")
                keeper.setDrained(true, at: clock.now)
            }
        }
    }

    private func storeOrders() async {
        let orders = Set(await gossip.drains.values)
        guard let path = configuration.orderFile, orders != storedOrders else { return }
        storedOrders = orders
        let lines = orders.map { String(decoding: $0.key + [UInt8(ascii: " ")] + $0.value, as: UTF8.self) }.sorted()
        let bytes = Array(([Self.fileHeader] + lines + [""]).joined(separator: "\n").utf8)
        do {
            try await NIOThreadPool.singleton.offload {
                WholeFile(path).createFolders()
                try WholeFile(path).replace(with: bytes, mode: 0o600)
            }
        } catch {
            configuration.logger.error(
                "cannot write \(path), so a restart of all nodes forgets drained servers: \(error)")
        }
    }
}
