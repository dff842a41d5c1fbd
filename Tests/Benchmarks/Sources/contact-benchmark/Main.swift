import CReference
import Measuring

/// Compares work on one contact with plain C.
@main
struct ContactBenchmark {
    static func main() throws {
        let packet = try ContactPacket()
        let replication = try ReplicationBenchmark(packet)
        let bytes = packet.bytes
        [
            Work("decode and touch every field", packet.decode, bytes.inC(c_decode_rounds)),
            Work("encode", packet.encode, bytes.inC(c_encode_rounds)),
            Work("consume: packet to value", replication.consume, bytes.inC(c_value_rounds)),
            Work("consume, and read each text as a string", replication.consumeStrings, bytes.inC(c_string_rounds)),
            Work("produce: value to packet", replication.produce, bytes.inC(c_encode_rounds)),
            Work("produce from strings: a new value for each packet", replication.compose, bytes.inC(c_compose_rounds)),
        ].run(title: "contact insert of \(bytes.count) bytes", rounds: 5000)
    }
}
