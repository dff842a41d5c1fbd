import Measuring

/// Compares work on one contact with plain C.
@main
struct ContactBenchmark {
    static func main() throws {
        let packet = try ContactPacket()
        let replication = try ReplicationBenchmark(packet)
        [
            Work("decode and touch every field", packet.decode, packet.decodeInC),
            Work("encode", packet.encode, packet.encodeInC),
            Work("consume: packet to value", replication.consume, packet.decodeInC),
            Work("consume, and read each text as a string", replication.consumeStrings, packet.decodeInC),
            Work("produce: value to packet", replication.produce, packet.encodeInC),
            Work("produce from strings: a new value for each packet", replication.compose, packet.encodeInC),
        ].run(title: "contact insert of \(packet.bytes.count) bytes", rounds: 5000)
    }
}
