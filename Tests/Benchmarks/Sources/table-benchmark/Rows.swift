import BINToolkit
import Foundation

/// A row of about 100 bytes, whose values follow from two numbers.
protocol SampleRow: TableRow {
    init(_ number: Int, round: Int)
}

/// A row as the guide declares it first.
struct CodableTariff: Codable, SampleRow {
    enum Plan: Int32, Codable { case prepaid, postpaid, wholesale }

    static let capability = "acme-tariffs"
    var id: String
    var destination: String
    var carrier: String
    var price: Decimal
    var plan: Plan
    var increment: Int32
    var validFrom: Date
    var validUntil: Date?

    init(_ number: Int, round: Int) {
        id = "49\(1_000_000 + number)"
        destination = "Germany, mobile network number \(number % 977)"
        carrier = "carrier-\(number % 31)"
        price = Decimal(sign: .plus, exponent: -5, significand: Decimal(1 + number % 5000 + round))
        plan = [.prepaid, .postpaid, .wholesale][number % 3]
        increment = [1, 6, 60][number % 3]
        validFrom = Date(timeIntervalSince1970: 1_800_000_000 + Double(round))
        validUntil = number % 2 == 0 ? nil : validFrom + 86400
    }
}

/// The same bytes, with a function `fields`.
struct DeclaredTariff: SampleRow {
    static let capability = "acme-tariffs"
    var id = ""
    var destination = ""
    var carrier = ""
    var price: Decimal = 0
    var plan = CodableTariff.Plan.prepaid
    var increment: Int32 = 0
    var validFrom = Date(timeIntervalSince1970: 0)
    var validUntil: Date?

    init() {}

    init(_ number: Int, round: Int) {
        guard let same = try? Self(packet: CodableTariff(number, round: round).packet()) else {
            preconditionFailure("both rows have the same bytes")
        }
        self = same
    }

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("id", &id)
        coder.field("destination", &destination)
        coder.field("carrier", &carrier)
        coder.field("price", &price)
        coder.field("plan", &plan)
        coder.field("increment", &increment)
        coder.field("validFrom", &validFrom)
        coder.field("validUntil", &validUntil)
    }
}

/// A message without `Decimal`, whose text costs Foundation's JSON coders most of their time.
struct CallRecord: Codable, CustomMessage {
    struct Leg: Codable {
        var uri = "sip:alice@example.org"
        var seconds = 63.5
    }

    static let capability = "acme-calls"
    var callID = "7f3a9c52d1e84b06@host"
    var status = 200
    var isBilled = true
    var legs = [Leg(), Leg()]
    var tags = ["emea", "retail"]
    var reason: String?
}
