package import BINMessages
package import FoundationEssentials

/// A user's message with the ordinary types of Swift, alone and inside each other.
package struct SampleRating: CustomMessage, Equatable {
    package enum Plan: Int32, CaseIterable, Sendable { case prepaid, postpaid }
    package enum Zone: String, Sendable { case home, abroad }

    package struct Percent: FieldConvertible, Equatable, Sendable {
        package struct OutOfRange: Error {}
        package var value: Int32

        package init(_ value: Int32) { self.value = value }

        package init(fieldValue: Int32) throws {
            value = fieldValue
            _ = try self.fieldValue()
        }

        package func fieldValue() throws -> Int32 {
            guard (0...100).contains(value) else { throw OutOfRange() }
            return value
        }
    }

    package struct Band: CustomFields, Equatable {
        package static let canGrow = true
        package var hour: UInt8 = 0
        package var rates: [Float] = []
        package var later = LaterFields()

        package init() {}

        package mutating func fields(_ coder: inout FieldCoder) {
            coder.field("hour", &hour)
            coder.since(version: 2)
            coder.field("rates", &rates)
            coder.keepLaterFields(in: &later)
        }
    }

    package static let capability = "acme-rating"
    package var id = UUID(uuid: (0xAB, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15))
    package var at = Date(timeIntervalSince1970: 1_800_000_000.25)
    package var plan = Plan.prepaid
    package var price = 0.25
    package var share: Float = 0.1
    package var discount = Percent(0)
    package var note: String?
    package var blob = Data()
    package var matrix: [[Int32]] = []
    package var tags: [String: String] = [:]
    package var zones: [Zone]?
    package var peak = Band()
    package var bands: [Plan: [Band?]] = [:]
    package var limits: [Data: Percent] = [:]
    package var currency = "EUR"
    package var later = LaterFields()

    package init() {}

    package init(_ number: Int) {
        (price, plan, note, blob) = (Double(number) / 4, .postpaid, "Köln", Data([0, 255]))
        (at, matrix, zones) = (at + Double(number) * 60.1, [[1, 2], [], [3]], [.abroad, .home])
        (peak.hour, peak.rates, discount, currency) = (8, [1.5], Percent(15), "USD")
        (tags, bands) = (["tier": "gold", "area": "west"], [.postpaid: [peak, nil], .prepaid: []])
        limits = [Data([255]): Percent(100)]
    }

    package mutating func fields(_ coder: inout FieldCoder) {
        coder.field("id", &id)
        coder.field("at", &at)
        coder.field("plan", &plan)
        coder.field("price", &price)
        coder.field("share", &share)
        coder.field("discount", &discount)
        coder.field("note", &note)
        coder.field("blob", &blob)
        coder.field("matrix", &matrix)
        coder.field("tags", &tags)
        coder.field("zones", &zones)
        coder.field("peak", &peak)
        coder.field("bands", &bands)
        coder.field("limits", &limits)
        coder.since(version: 2)
        coder.field("currency", &currency)
        coder.keepLaterFields(in: &later)
    }
}
