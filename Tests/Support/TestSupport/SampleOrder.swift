import BINMessages
package import FoundationEssentials

/// A `Codable` message with decimals, durations, sets and each kind of enum.
package struct SampleOrder: Codable, CustomMessage, Equatable {
    package enum Currency: String, Codable, Sendable { case euro, dollar }

    package enum Step: Codable, Hashable, Sendable {
        case hold
        case charge(Decimal)
        case route(carrier: String, after: Duration?)
    }

    package struct Account: Codable, Equatable, Sendable {
        package let number: Int32
        package let note: String?
    }

    package static let capability = "acme-order"
    package var price: Decimal
    package var increment: Duration
    package var currency: Currency
    package var carriers: Set<String>
    package var step: Step
    package var history: [Step]
    package var account: Account
    package var limits: [String: Decimal]?

    package static let filled = SampleOrder(
        price: Decimal(sign: .plus, exponent: -5, significand: 1), increment: .milliseconds(1500), currency: .dollar,
        carriers: ["red", "blue"], step: .charge(-12), history: [.hold, .route(carrier: "green", after: .seconds(60))],
        account: Account(number: 7, note: nil), limits: ["day": 250])
}
