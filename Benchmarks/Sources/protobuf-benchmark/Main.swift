import BINMessages
import Measuring
import SwiftProtobuf

/// Encodes a user's struct of 20 fields into an array, and decodes it again, with this library and with swift-protobuf.
@main
struct ProtobufBenchmark {
    static func main() throws {
        let (call, copy) = (RatedCall.example, ProtobufCall.copy(of: .example))
        func ours() -> RatedCall? { try? RatedCall(packet: call.packet()) }
        func theirs() -> ProtobufCall? { try? ProtobufCall(serializedBytes: copy.serializedBytes() as [UInt8]) }
        precondition(ours() == call && theirs() == copy, "both libraries must keep all values")
        Comparison(
            "encode and decode a struct of 20 fields, and swift-protobuf", unit: "ns", trials: 200, rounds: 2000,
            ours: { UInt64((0..<$0).count { _ in ours()?.tags.count == 2 }) },
            theirs: { UInt64((0..<$0).count { _ in theirs()?.tags.count == 2 }) }
        ).report(reference: "swift-protobuf")
        print(
            "    bytes  \(try call.packet().count), and \(try (copy.serializedBytes() as [UInt8]).count) with swift-protobuf"
        )
    }
}
