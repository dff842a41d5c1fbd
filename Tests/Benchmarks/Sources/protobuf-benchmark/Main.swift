import BINMessages
import Measuring
import SwiftProtobuf

/// Encodes users' structs into an array, and decodes them again, with this library and with swift-protobuf.
@main
struct ProtobufBenchmark {
    static func main() throws {
        try compareCalls()
        try compareRatings()
    }

    private static func compareRatings() throws {
        let (rating, copy) = (Rating.example, ProtobufRating.copy(of: .example))
        func ours() -> Rating? { try? Rating(packet: rating.packet()) }
        func theirs() -> ProtobufRating? { try? ProtobufRating(serializedBytes: copy.serializedBytes() as [UInt8]) }
        precondition(ours() == rating && theirs() == copy, "both libraries must keep all values")
        Comparison(
            "encode and decode a struct of ordinary types, and swift-protobuf", unit: "ns", trials: 200, rounds: 1000,
            ours: { UInt64((0..<$0).count { _ in ours()?.tags.count == 3 }) },
            theirs: { UInt64((0..<$0).count { _ in theirs()?.tags.count == 3 }) }
        ).report(reference: "swift-protobuf")
        try printSizes(rating, copy)
    }

    private static func compareCalls() throws {
        let (call, copy) = (RatedCall.example, ProtobufCall.copy(of: .example))
        func ours() -> RatedCall? { try? RatedCall(packet: call.packet()) }
        func theirs() -> ProtobufCall? { try? ProtobufCall(serializedBytes: copy.serializedBytes() as [UInt8]) }
        precondition(ours() == call && theirs() == copy, "both libraries must keep all values")
        Comparison(
            "encode and decode a struct of 20 fields, and swift-protobuf", unit: "ns", trials: 200, rounds: 2000,
            ours: { UInt64((0..<$0).count { _ in ours()?.tags.count == 2 }) },
            theirs: { UInt64((0..<$0).count { _ in theirs()?.tags.count == 2 }) }
        ).report(reference: "swift-protobuf")
        try printSizes(call, copy)
    }

    private static func printSizes(_ ours: some CustomMessage, _ theirs: some SwiftProtobuf.Message) throws {
        let (packet, bytes): ([UInt8], [UInt8]) = (try ours.packet(), try theirs.serializedBytes())
        print("    bytes  \(packet.count), and \(bytes.count) with swift-protobuf")
    }
}
