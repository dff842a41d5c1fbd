import BINMessages
import BINWire

extension ClusterMember {
    /// The fields at the start of every message about the cluster itself: the IDs of this cluster and node.
    var origin: ClustererOrigin {
        var origin = ClustererOrigin()
        origin.cluster = configuration.cluster
        origin.source = configuration.node
        return origin
    }

    /// The path of a flooded message that this node creates. It contains only this node.
    var ownPath: FloodPath {
        var path = FloodPath()
        path.nodes = [configuration.node]
        return path
    }

    /// Encodes a message for a release; nil if the release does not have it, or if the packet would be too long.
    func packet<Body: Message>(
        _ message: Body, texts: [UInt8] = [], for dialect: Dialect, destination: Int32? = nil
    ) -> [UInt8]? where Body.Layout == ClustererLayout {
        guard let layout = dialect.layout, let identity = Body.identity(in: layout), let type = identity.type else {
            return nil
        }
        var message = message
        var writer = PacketWriter(maximumLength: dialect.maximumLength)
        let name = Array(identity.capability.utf8)
        let routing = destination.map {
            Routing(cluster: configuration.cluster, source: configuration.node, destination: $0)
        }
        do throws(WireError) {
            try unsafe writer.begin(
                capability: name.span.bytes, type: type, version: identity.version ?? 1, framing: dialect.framing)
            try unsafe message.encode(from: texts.span.bytes, in: layout, into: &writer)
            try writer.finish(routing: routing)
            return writer.copyBytes()
        } catch {
            return nil
        }
    }

    /// Sends a message directly to a node, even if the link is down.
    /// - Returns: false if the message cannot be encoded for the node's release.
    @discardableResult
    mutating func send<Body: Message>(
        _ message: Body, texts: [UInt8] = [], to index: Int
    ) -> Bool where Body.Layout == ClustererLayout {
        guard let bytes = packet(message, texts: texts, for: table[index].dialect) else { return false }
        actions.append(.send(bytes, to: table[index].id))
        return true
    }

    /// Sends an answer on the connection that carried the request.
    mutating func answer<Body: Message>(
        _ message: Body, _ source: PacketSource, _ dialect: Dialect
    ) where Body.Layout == ClustererLayout {
        guard let bytes = packet(message, for: dialect) else { return }
        actions.append(.answer(bytes, connection: source.connection))
    }

    /// Sends a message with a routing trailer, directly or through other nodes.
    /// - Returns: false if the node is unreachable or its release does not have the message.
    @discardableResult
    mutating func sendExtra<Body: Message>(
        _ message: Body, texts: [UInt8], to index: Int
    ) -> Bool where Body.Layout == ClustererLayout {
        let node = table[index]
        guard node.isEnabled, let hop = Routes(table).hop(at: index),
            let bytes = packet(message, texts: texts, for: node.dialect, destination: node.id)
        else { return false }
        actions.append(.send(bytes, to: hop))
        return true
    }

    func ownProperties(_ texts: inout TextArena) -> NodeProperties {
        NodeProperties(
            configuration.url, Array(configuration.sipAddress.utf8), configuration.priority, configuration.pingRetries,
            &texts)
    }
}

extension NodeProperties {
    init(_ url: BINEndpoint, _ sipAddress: [UInt8], _ priority: Int32, _ pingRetries: Int32, _ texts: inout TextArena) {
        self.init()
        self.url = texts.add(Array(url.description.utf8))
        self.sipAddress = texts.add(sipAddress)
        self.priority = priority
        self.pingRetries = pingRetries
    }
}
