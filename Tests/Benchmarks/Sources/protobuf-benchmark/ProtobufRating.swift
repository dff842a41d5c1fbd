import Foundation
import SwiftProtobuf

/// The fields of ``Rating`` as a message of swift-protobuf, written like the output of `protoc`.
///
/// The id stays bytes and the date stays a number, so that swift-protobuf pays for no conversion and no `Timestamp`.
struct ProtobufRating: Message, _MessageImplementationBase {
    enum Plan: Int, SwiftProtobuf.Enum {
        case prepaid, postpaid

        init() { self = .prepaid }
    }

    /// Protocol Buffers have no lists of lists.
    struct Row: Message, _MessageImplementationBase {
        static let protoMessageName = "Row"
        var values: [Int32] = []
        var unknownFields = UnknownStorage()

        static func == (left: Self, right: Self) -> Bool { left.values == right.values }

        mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
            while let number = try decoder.nextFieldNumber() {
                if number == 1 { try decoder.decodeRepeatedInt32Field(value: &values) }
            }
        }

        func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
            try visitor.visitPackedInt32Field(value: values, fieldNumber: 1)
            try unknownFields.traverse(visitor: &visitor)
        }
    }

    struct Band: Message, _MessageImplementationBase {
        static let protoMessageName = "Band"
        var hour: Int32 = 0
        var rate = 0.0
        var unknownFields = UnknownStorage()

        static func == (left: Self, right: Self) -> Bool { (left.hour, left.rate) == (right.hour, right.rate) }

        mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
            while let number = try decoder.nextFieldNumber() {
                switch number {
                case 1: try decoder.decodeSingularInt32Field(value: &hour)
                case 2: try decoder.decodeSingularDoubleField(value: &rate)
                default: break
                }
            }
        }

        func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
            try visitor.visitSingularInt32Field(value: hour, fieldNumber: 1)
            try visitor.visitSingularDoubleField(value: rate, fieldNumber: 2)
            try unknownFields.traverse(visitor: &visitor)
        }
    }

    private typealias Tags = _ProtobufMap<ProtobufString, ProtobufString>

    static let protoMessageName = "Rating"

    var id = Data()
    var at = 0.0
    var plan = Plan.prepaid
    var price = 0.0
    var share: Float = 0
    var note: String?
    var limit: Int64?
    var matrix: [Row] = []
    var bands: [Band] = []
    var tags: [String: String] = [:]
    var signature = Data()
    var unknownFields = UnknownStorage()

    static func copy(of rating: Rating) -> ProtobufRating {
        ProtobufRating(
            id: withUnsafeBytes(of: rating.id.uuid) { Data($0) }, at: rating.at.timeIntervalSince1970,
            plan: rating.plan == .prepaid ? .prepaid : .postpaid, price: rating.price, share: rating.share,
            note: rating.note, limit: rating.limit, matrix: rating.matrix.map { Row(values: $0) },
            bands: rating.bands.map { Band(hour: $0.hour, rate: $0.rate) }, tags: rating.tags,
            signature: rating.signature)
    }

    static func == (left: Self, right: Self) -> Bool {
        (left.id, left.at, left.plan, left.price, left.share) == (
            right.id, right.at, right.plan, right.price, right.share
        )
            && (left.note, left.limit, left.matrix) == (right.note, right.limit, right.matrix)
            && (left.bands, left.tags, left.signature) == (right.bands, right.tags, right.signature)
    }

    mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
        while let number = try decoder.nextFieldNumber() {
            switch number {
            case 1: try decoder.decodeSingularBytesField(value: &id)
            case 2: try decoder.decodeSingularDoubleField(value: &at)
            case 3: try decoder.decodeSingularEnumField(value: &plan)
            case 4: try decoder.decodeSingularDoubleField(value: &price)
            case 5: try decoder.decodeSingularFloatField(value: &share)
            case 6: try decoder.decodeSingularStringField(value: &note)
            case 7: try decoder.decodeSingularInt64Field(value: &limit)
            case 8: try decoder.decodeRepeatedMessageField(value: &matrix)
            case 9: try decoder.decodeRepeatedMessageField(value: &bands)
            case 10: try decoder.decodeMapField(fieldType: Tags.self, value: &tags)
            case 11: try decoder.decodeSingularBytesField(value: &signature)
            default: break
            }
        }
    }

    func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
        try visitor.visitSingularBytesField(value: id, fieldNumber: 1)
        try visitor.visitSingularDoubleField(value: at, fieldNumber: 2)
        try visitor.visitSingularEnumField(value: plan, fieldNumber: 3)
        try visitor.visitSingularDoubleField(value: price, fieldNumber: 4)
        try visitor.visitSingularFloatField(value: share, fieldNumber: 5)
        if let note { try visitor.visitSingularStringField(value: note, fieldNumber: 6) }
        if let limit { try visitor.visitSingularInt64Field(value: limit, fieldNumber: 7) }
        try visitor.visitRepeatedMessageField(value: matrix, fieldNumber: 8)
        try visitor.visitRepeatedMessageField(value: bands, fieldNumber: 9)
        try visitor.visitMapField(fieldType: Tags.self, value: tags, fieldNumber: 10)
        try visitor.visitSingularBytesField(value: signature, fieldNumber: 11)
        try unknownFields.traverse(visitor: &visitor)
    }
}
