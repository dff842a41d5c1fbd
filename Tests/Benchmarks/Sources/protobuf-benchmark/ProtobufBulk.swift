import Foundation
import SwiftProtobuf

/// The field of ``Number`` as a message of swift-protobuf, written like the output of `protoc`.
struct ProtobufNumber: Message, _MessageImplementationBase {
    static let protoMessageName = "Number"
    var value: Int32 = 0
    var unknownFields = UnknownStorage()

    static func == (left: Self, right: Self) -> Bool { left.value == right.value }

    mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
        while let number = try decoder.nextFieldNumber() {
            if number == 1 { try decoder.decodeSingularInt32Field(value: &value) }
        }
    }

    func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
        if value != 0 { try visitor.visitSingularInt32Field(value: value, fieldNumber: 1) }
        try unknownFields.traverse(visitor: &visitor)
    }
}

/// The same for ``Bulk``.
struct ProtobufBulk: Message, _MessageImplementationBase {
    private typealias Prices = _ProtobufMap<ProtobufString, ProtobufInt32>

    static let protoMessageName = "Bulk"
    var calls: [ProtobufCall] = []
    var bytes = Data()
    var integers: [Int32] = []
    var doubles: [Double] = []
    var prices: [String: Int32] = [:]
    var unknownFields = UnknownStorage()

    static func == (left: Self, right: Self) -> Bool {
        (left.calls, left.bytes, left.integers, left.doubles, left.prices)
            == (right.calls, right.bytes, right.integers, right.doubles, right.prices)
    }

    mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
        while let number = try decoder.nextFieldNumber() {
            switch number {
            case 1: try decoder.decodeRepeatedMessageField(value: &calls)
            case 2: try decoder.decodeSingularBytesField(value: &bytes)
            case 3: try decoder.decodeRepeatedInt32Field(value: &integers)
            case 4: try decoder.decodeRepeatedDoubleField(value: &doubles)
            case 5: try decoder.decodeMapField(fieldType: Prices.self, value: &prices)
            default: break
            }
        }
    }

    func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
        if !calls.isEmpty { try visitor.visitRepeatedMessageField(value: calls, fieldNumber: 1) }
        if !bytes.isEmpty { try visitor.visitSingularBytesField(value: bytes, fieldNumber: 2) }
        if !integers.isEmpty { try visitor.visitPackedInt32Field(value: integers, fieldNumber: 3) }
        if !doubles.isEmpty { try visitor.visitPackedDoubleField(value: doubles, fieldNumber: 4) }
        if !prices.isEmpty { try visitor.visitMapField(fieldType: Prices.self, value: prices, fieldNumber: 5) }
        try unknownFields.traverse(visitor: &visitor)
    }
}
