import BINMessages

/// The smallest useful message.
struct Number: CustomMessage, Equatable {
    static let capability = "acme-number"
    var value: Int32 = 0

    mutating func fields(_ coder: inout FieldCoder) { coder.field("value", &value) }
}

/// A message with large fields, of which each measurement fills one.
struct Bulk: CustomMessage, Equatable {
    static let capability = "acme-bulk"
    var calls: [RatedCall] = []
    var bytes: [UInt8] = []
    var integers: [Int32] = []
    var doubles: [Double] = []
    var prices: [String: Int32] = [:]

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("calls", &calls)
        coder.field("bytes", &bytes)
        coder.field("integers", &integers)
        coder.field("doubles", &doubles)
        coder.field("prices", &prices)
    }
}
