import BINMessages

struct RatedCall: CustomMessage, Equatable {
    static let capability = "acme-rating"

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
    var signature: [UInt8] = []
    var gateways: [Int32] = []
    var tags: [String] = []

    static let example = RatedCall(
        account: "4930123456@example.org", callID: "7f3a9c52d1e84b06@192.168.17.23", caller: "4930123456",
        callee: "441632960123", prefix: "4416", carrier: "blue", currency: "EUR", userAgent: "Softphone/5.2.1 (Linux)",
        seconds: 187, increment: 60, status: 200, node: 3, plan: 1042, id: 4_465_107_924_305, start: 1_800_000_000,
        microcents: 3_740_000, isPrepaid: true, signature: .init(repeating: 7, count: 16), gateways: [4, 17, 230],
        tags: ["mobile", "peak"])

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("account", &account)
        coder.field("callID", &callID)
        coder.field("caller", &caller)
        coder.field("callee", &callee)
        coder.field("prefix", &prefix)
        coder.field("carrier", &carrier)
        coder.field("currency", &currency)
        coder.field("userAgent", &userAgent)
        coder.field("seconds", &seconds)
        coder.field("increment", &increment)
        coder.field("status", &status)
        coder.field("node", &node)
        coder.field("plan", &plan)
        coder.field("id", &id)
        coder.field("start", &start)
        coder.field("microcents", &microcents)
        coder.field("isPrepaid", &isPrepaid)
        coder.field("signature", &signature)
        coder.field("gateways", &gateways)
        coder.field("tags", &tags)
    }
}
