import CReference
import Measuring

/// Compares the calls of the guide for one contact with plain C.
@main
struct ContactBenchmark {
    static func main() throws {
        let bytes = try ContactPacket().bytes
        let calls = try ContactCalls(bytes)
        [
            Work("read a contact, borrowed", calls.borrow, bytes.inC(c_decode_rounds)),
            Work("read a contact as a value", calls.consume, bytes.inC(c_value_rounds)),
            Work("read a contact as a value, and each text", calls.consumeStrings, bytes.inC(c_string_rounds)),
            Work("write a contact", calls.produce, bytes.inC(c_encode_rounds)),
            Work("make a contact from strings, and write it", calls.compose, bytes.inC(c_compose_rounds)),
        ].run(title: "contact insert of \(bytes.count) bytes", rounds: 5000)
    }
}
