import BINToolkit

struct MeterReading: CustomMessage {
    static let capability = "acme-meter"
    var minutes = 0.0

    mutating func fields(_ coder: inout FieldCoder) { coder.field("minutes", &minutes) }
}

/// Returns when the consumer has handled all readings.
func sendReadings(_ minutes: [Double], to address: String) async throws {
    var sender = try PacketSender(to: address)
    sender.acknowledged = true
    try await sender.withConnection { connection in
        for value in minutes { try await connection.send(MeterReading(minutes: value).packet()) }
    }
}

func addReadings(from listener: PacketListener) async throws -> Double {
    var total = 0.0
    try await listener.receive { packet in total += try MeterReading(packet: packet)?.minutes ?? 0 }
    return total
}
