import BINWire

/// Checks that bytes are packets that the receiver accepts.
enum PacketCheck {
    /// Checks that `packets` are whole packets that follow each other, at least one. Returns their number.
    static func count(_ packets: RawSpan, framing: Framing, maximum: Int) throws(SendError) -> Int {
        var count = 0
        var position = 0
        repeat {
            let rest = packets.extracting(position..<packets.byteCount)
            do throws(WireError) {
                position += try PacketHeader(parsing: rest, framing: framing, maximumLength: maximum).length
            } catch {
                if error.code == .packetTooLong {
                    // The length follows the four bytes of the marker.
                    throw .tooLong(length: Int(rest.uint32(uncheckedAt: 4)), maximum: maximum)
                }
                throw .refused(count == 0 ? error : WireError(.lengthMismatch, at: 4))
            }
            count += 1
        } while position < packets.byteCount
        return count
    }

    /// Checks that none of the packets is an envelope, whose packets the sender could not count (AK-4).
    static func refuseEnvelopes(_ packets: RawSpan) throws(SendError) {
        var rest = packets
        while let header = try? PacketHeader(parsing: rest, framing: .v2_3) {
            if Envelope.isEnvelope(header, rest) {
                let advice = "an acknowledged sender takes no envelopes: unpack them, and use the option 'compression'"
                throw .failed(TransportError(.invalidPacket, advice))
            }
            rest = rest.extracting(droppingFirst: header.length)
        }
    }

    /// Checks that `packet` is exactly one packet.
    static func check(_ packet: RawSpan, framing: Framing, maximum: Int) throws(SendError) {
        guard packet.byteCount <= maximum else { throw .tooLong(length: packet.byteCount, maximum: maximum) }
        do throws(WireError) {
            _ = try PacketHeader(datagram: packet, framing: framing)
        } catch {
            throw .refused(error)
        }
    }
}
