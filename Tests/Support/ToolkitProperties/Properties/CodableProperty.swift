import BINMessages
import BINWire
import FoundationEssentials
import TestSupport

extension FuzzProperty {
    /// A `Codable` message is refused with a `DecodingFailure`, or keeps its values when it is written and read again.
    /// The input is its body.
    static let codableMessage = FuzzProperty(
        "codable-message", largestInput: 600, inputs: PlainInputs(examples: orderBodies)
    ) { input throws(Violation) in
        var writer = PacketWriter()
        do {
            try writer.begin(capability: SampleOrder.capability, type: 1)
            try writer.writeRaw(input)
            try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
            guard let order = try SampleOrder(packet: writer.copyBytes()) else { throw Violation("it is not an order") }
            let packet = try order.packet()
            try require(try SampleOrder(packet: packet)?.packet() == packet, "the values change")
        } catch is DecodingFailure {
        } catch {
            throw Violation("\(error)")
        }
    }

    private static var orderBodies: [[UInt8]] {
        var extreme = SampleOrder.filled
        extreme.price = .greatestFiniteMagnitude
        extreme.increment = .seconds(Int64.min)
        extreme.step = .charge(.nan)
        let headerSize = 16 + SampleOrder.capability.utf8.count
        return [SampleOrder.filled, extreme].compactMap { try? Array($0.packet().dropFirst(headerSize).dropLast(12)) }
    }
}
