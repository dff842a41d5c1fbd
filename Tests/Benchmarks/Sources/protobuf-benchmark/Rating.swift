import BINMessages
import Foundation

/// A message with floating-point numbers, optionals, an enum, a dictionary, nested lists and the value types of Foundation.
struct Rating: CustomMessage, Equatable {
    enum Plan: Int32 { case prepaid, postpaid }

    struct Band: CustomFields, Equatable {
        static let canGrow = true
        var hour: Int32 = 0
        var rate = 0.0

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("hour", &hour)
            coder.field("rate", &rate)
        }
    }

    static let capability = "acme-rating"

    var id = UUID(uuid: (0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0))
    var at = Date(timeIntervalSince1970: 0)
    var plan = Plan.prepaid
    var price = 0.0
    var share: Float = 0
    var note: String?
    var limit: Int64?
    var matrix: [[Int32]] = []
    var bands: [Band] = []
    var tags: [String: String] = [:]
    var signature = Data()
    var later = LaterFields()

    static let example = Rating(
        id: UUID(), at: Date(timeIntervalSince1970: 1_800_000_000.25), plan: .postpaid, price: 3.74, share: 0.5,
        note: "second attempt", matrix: [[4, 17, 230], [5, 60]],
        bands: [Band(hour: 8, rate: 0.09), Band(hour: 18, rate: 0.04)],
        tags: ["tier": "gold", "area": "west", "device": "mobile"], signature: Data(repeating: 7, count: 16))

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("id", &id)
        coder.field("at", &at)
        coder.field("plan", &plan)
        coder.field("price", &price)
        coder.field("share", &share)
        coder.field("note", &note)
        coder.field("limit", &limit)
        coder.field("matrix", &matrix)
        coder.field("bands", &bands)
        coder.field("tags", &tags)
        coder.field("signature", &signature)
        coder.keepLaterFields(in: &later)
    }
}
