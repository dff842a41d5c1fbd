import BINMessages
import Foundation
import Measuring
import SwiftProtobuf

/// Encodes users' structs into an array, and decodes them again, with this library and with swift-protobuf.
///
///     protobuf-benchmark [NAME]
@main
struct ProtobufBenchmark {
    static func main() throws {
        try compare("one number", Number(value: 4711), ProtobufNumber(value: 4711), rounds: 5000)
        try compare("a struct of 20 fields", RatedCall.example, ProtobufCall.copy(of: .example), rounds: 1000)
        try compare("a struct of ordinary types", Rating.example, ProtobufRating.copy(of: .example), rounds: 500)
        let calls = Array(repeating: RatedCall.example, count: 235)
        try compare("60 KB of structs", Bulk(calls: calls), ProtobufBulk(calls: calls.map(ProtobufCall.copy)))
        let bytes = [UInt8](repeating: 7, count: 60000)
        try compare("60 KB of bytes", Bulk(bytes: bytes), ProtobufBulk(bytes: Data(bytes)), rounds: 200)
        let integers = [Int32](0..<10000)
        try compare("10,000 integers", Bulk(integers: integers), ProtobufBulk(integers: integers), rounds: 20)
        let doubles = (0..<6000).map { Double($0) / 7 }
        try compare("6,000 doubles", Bulk(doubles: doubles), ProtobufBulk(doubles: doubles), rounds: 50)
        let prices = Dictionary(uniqueKeysWithValues: (0..<4000).map { ("49\($0 * 7)", Int32($0)) })
        try compare("a dictionary of 4,000 entries", Bulk(prices: prices), ProtobufBulk(prices: prices), rounds: 1)
    }

    private static func compare<Ours: CustomMessage & Equatable, Theirs: SwiftProtobuf.Message & Equatable>(
        _ name: String, _ message: Ours, _ copy: Theirs, rounds: Int = 5
    ) throws {
        guard CommandLine.arguments.dropFirst().allSatisfy({ name.contains($0) }) else { return }
        func ours() -> Ours? { try? Ours(packet: message.packet()) }
        func theirs() -> Theirs? { try? Theirs(serializedBytes: copy.serializedBytes() as [UInt8]) }
        precondition(ours() == message && theirs() == copy, "both libraries must keep all values")
        Comparison(
            "encode and decode \(name), and swift-protobuf", unit: "ns", trials: 100, rounds: rounds,
            ours: { UInt64((0..<$0).count { _ in keep(ours()) }) },
            theirs: { UInt64((0..<$0).count { _ in keep(theirs()) }) }
        ).report(reference: "swift-protobuf")
        let (packet, bytes): ([UInt8], [UInt8]) = (try message.packet(), try copy.serializedBytes())
        print("    bytes  \(packet.count), and \(bytes.count) with swift-protobuf")
    }

    /// Makes the compiler assume that each field is used.
    @inline(never)
    private static func keep(_ value: (some Any)?) -> Bool {
        withUnsafePointer(to: value) { escaped = UnsafeRawPointer($0) }
        return value != nil
    }

    nonisolated(unsafe) static var escaped: UnsafeRawPointer?
}
