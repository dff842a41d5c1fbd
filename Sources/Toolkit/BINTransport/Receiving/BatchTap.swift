/// Sees the received packets of a connection before its inbox does. Use it only on the event loop of the connection.
protocol BatchTap: AnyObject {
    /// Removes the packets that concern only the connection.
    func inspect(_ batch: inout InboundPackets)

    /// Called with the number of packets that the inbox was given. An envelope counts as the packets in it.
    func passed(_ packets: Int)

    /// Called after a read that has ended inside a packet.
    func passedPartOfPacket()

    /// Whether the connection is in use although nothing arrives.
    var isBusy: Bool { get }
}

extension BatchTap {
    func passed(_ packets: Int) {}

    func passedPartOfPacket() {}

    var isBusy: Bool { false }
}
