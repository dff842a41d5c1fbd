import Foundation
import SwiftProtobuf

/// The fields of ``RatedCall`` as a message of swift-protobuf. It is written by hand, so that the benchmark needs no `protoc`.
struct ProtobufCall: Message, _MessageImplementationBase {
    static let protoMessageName = "RatedCall"

    var account: String = ""
    var callID: String = ""
    var caller: String = ""
    var callee: String = ""
    var prefix: String = ""
    var carrier: String = ""
    var currency: String = ""
    var userAgent: String = ""
    var seconds: Int32 = 0
    var increment: Int32 = 0
    var status: Int32 = 0
    var node: Int32 = 0
    var plan: Int32 = 0
    var id: Int64 = 0
    var start: Int64 = 0
    var microcents: Int64 = 0
    var isPrepaid: Bool = false
    var signature = Data()
    var gateways: [Int32] = []
    var tags: [String] = []
    var unknownFields = UnknownStorage()

    static func copy(of call: RatedCall) -> ProtobufCall {
        ProtobufCall(
            account: call.account, callID: call.callID, caller: call.caller, callee: call.callee, prefix: call.prefix,
            carrier: call.carrier, currency: call.currency, userAgent: call.userAgent, seconds: call.seconds,
            increment: call.increment, status: call.status, node: call.node, plan: call.plan, id: call.id,
            start: call.start, microcents: call.microcents, isPrepaid: call.isPrepaid, signature: Data(call.signature),
            gateways: call.gateways, tags: call.tags)
    }

    // The default of the protocol would call itself.
    static func == (left: Self, right: Self) -> Bool {
        (try? left.serializedData()) == (try? right.serializedData())
    }

    mutating func decodeMessage(decoder: inout some SwiftProtobuf.Decoder) throws {
        while let number = try decoder.nextFieldNumber() {
            switch number {
            case 1: try decoder.decodeSingularStringField(value: &account)
            case 2: try decoder.decodeSingularStringField(value: &callID)
            case 3: try decoder.decodeSingularStringField(value: &caller)
            case 4: try decoder.decodeSingularStringField(value: &callee)
            case 5: try decoder.decodeSingularStringField(value: &prefix)
            case 6: try decoder.decodeSingularStringField(value: &carrier)
            case 7: try decoder.decodeSingularStringField(value: &currency)
            case 8: try decoder.decodeSingularStringField(value: &userAgent)
            case 9: try decoder.decodeSingularInt32Field(value: &seconds)
            case 10: try decoder.decodeSingularInt32Field(value: &increment)
            case 11: try decoder.decodeSingularInt32Field(value: &status)
            case 12: try decoder.decodeSingularInt32Field(value: &node)
            case 13: try decoder.decodeSingularInt32Field(value: &plan)
            case 14: try decoder.decodeSingularInt64Field(value: &id)
            case 15: try decoder.decodeSingularInt64Field(value: &start)
            case 16: try decoder.decodeSingularInt64Field(value: &microcents)
            case 17: try decoder.decodeSingularBoolField(value: &isPrepaid)
            case 18: try decoder.decodeSingularBytesField(value: &signature)
            case 19: try decoder.decodeRepeatedInt32Field(value: &gateways)
            case 20: try decoder.decodeRepeatedStringField(value: &tags)
            default: break
            }
        }
    }

    func traverse(visitor: inout some SwiftProtobuf.Visitor) throws {
        try visitor.visitSingularStringField(value: account, fieldNumber: 1)
        try visitor.visitSingularStringField(value: callID, fieldNumber: 2)
        try visitor.visitSingularStringField(value: caller, fieldNumber: 3)
        try visitor.visitSingularStringField(value: callee, fieldNumber: 4)
        try visitor.visitSingularStringField(value: prefix, fieldNumber: 5)
        try visitor.visitSingularStringField(value: carrier, fieldNumber: 6)
        try visitor.visitSingularStringField(value: currency, fieldNumber: 7)
        try visitor.visitSingularStringField(value: userAgent, fieldNumber: 8)
        try visitor.visitSingularInt32Field(value: seconds, fieldNumber: 9)
        try visitor.visitSingularInt32Field(value: increment, fieldNumber: 10)
        try visitor.visitSingularInt32Field(value: status, fieldNumber: 11)
        try visitor.visitSingularInt32Field(value: node, fieldNumber: 12)
        try visitor.visitSingularInt32Field(value: plan, fieldNumber: 13)
        try visitor.visitSingularInt64Field(value: id, fieldNumber: 14)
        try visitor.visitSingularInt64Field(value: start, fieldNumber: 15)
        try visitor.visitSingularInt64Field(value: microcents, fieldNumber: 16)
        try visitor.visitSingularBoolField(value: isPrepaid, fieldNumber: 17)
        try visitor.visitSingularBytesField(value: signature, fieldNumber: 18)
        try visitor.visitPackedInt32Field(value: gateways, fieldNumber: 19)
        try visitor.visitRepeatedStringField(value: tags, fieldNumber: 20)
    }
}
