package import BINMessages

/// A user's message with each kind of field, in two versions.
package struct SampleTariff: CustomMessage, Equatable {
    package struct Band: CustomFields, Equatable {
        package var hour: UInt8 = 0
        package var days: [String] = []

        package init() {}

        package mutating func fields(_ coder: inout FieldCoder) {
            coder.field("hour", &hour)
            coder.field("days", &days)
        }
    }

    package static let capability = "acme-tariff"
    package var destination = ""
    package var cents = 0
    package var id: UInt64 = 0
    package var isOpen = false
    package var key: [UInt8] = []
    package var peak = Band()
    package var bands: [Band] = []
    package var gateways: [Int32] = []
    package var steps: [Int] = []
    package var currency = "EUR"

    package init() {}

    package init(_ number: Int) {
        (destination, cents, id, isOpen, key) = ("Köln \(number)", number, .max, true, [0, 255])
        (peak.hour, peak.days) = (8, ["mon", ""])
        (bands, gateways, steps, currency) = ([peak, Band()], [1, 2, 3, -4], [.min], "CHF")
    }

    package mutating func fields(_ coder: inout FieldCoder) {
        coder.field("destination", &destination)
        coder.field("cents", &cents)
        coder.field("id", &id)
        coder.field("isOpen", &isOpen)
        coder.field("key", &key)
        coder.field("peak", &peak)
        coder.field("bands", &bands)
        coder.field("gateways", &gateways)
        coder.field("steps", &steps)
        coder.since(version: 2)
        coder.field("currency", &currency)
    }
}
