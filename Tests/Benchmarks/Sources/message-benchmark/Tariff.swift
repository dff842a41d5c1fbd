import BINToolkit

/// The message of Guides/packets.md. `grpc-peer` has the same fields in tariff.proto.
struct Tariff: CustomMessage {
    static let capability = "acme-tariff"
    var prefix = ""
    var cents = 0
    var carriers: [String] = []
    var currency = "EUR"

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("prefix", &prefix)
        coder.field("cents", &cents)
        coder.field("carriers", &carriers)
        coder.since(version: 2)
        coder.field("currency", &currency)
    }
}
