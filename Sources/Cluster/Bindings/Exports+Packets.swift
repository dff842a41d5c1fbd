import BINCapture
import BINFormats
import BINReplica
import BINWire
import OpenSIPSBIN

// The functions of opensips-bin.h for packets and captures.

@_cdecl("osbin_decoder_new") public func newDecoder(_ options: UnsafePointer<CChar>?) -> UnsafeMutableRawPointer {
    retain(PacketDecoder(options: copy(options)))
}

@_cdecl("osbin_decoder_free") public func freeDecoder(_ decoder: UnsafeMutableRawPointer?) {
    _ = release(decoder, as: PacketDecoder.self)
}

@_cdecl("osbin_decode") public func decode(
    _ decoder: UnsafeMutableRawPointer?, _ bytes: UnsafeRawPointer?, _ length: Int
) -> UnsafeMutableRawPointer {
    task(doing: {
        $0.append(try required(object(decoder, as: PacketDecoder.self), "the decoder").decode(copy(bytes, length)))
    })
}

@_cdecl("osbin_feed") public func feed(_ decoder: UnsafeMutableRawPointer?, _ bytes: UnsafeRawPointer?, _ length: Int)
    -> UnsafeMutableRawPointer
{
    task(doing: {
        try required(object(decoder, as: PacketDecoder.self), "the decoder").feed(copy(bytes, length), into: &$0)
    })
}

@_cdecl("osbin_encode") public func encode(_ record: UnsafePointer<CChar>?) -> UnsafeMutableRawPointer {
    task(doing: { batches in
        let packet = try PacketComposer().composeWhole(Settings.parse(required(copy(record), "the record")))
        batches.append(Batch([.object([("packet", .object([("hex", .string(packet.bytes.hexadecimal))]))])]))
    })
}

@_cdecl("osbin_read") public func readPackets(
    _ paths: UnsafePointer<UnsafePointer<CChar>?>?, _ count: Int, _ options: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (paths, options) = (strings(paths, count), copy(options))
    return task(starting: { try await CapturedPackets(required(paths, "a path"), options: options).pass(to: $0) })
}

@_cdecl("osbin_read_changes") public func readChanges(
    _ paths: UnsafePointer<UnsafePointer<CChar>?>?, _ count: Int, _ bits: UInt32, _ options: UnsafePointer<CChar>?
) -> UnsafeMutableRawPointer {
    let (paths, options) = (strings(paths, count), copy(options))
    return task(starting: { job in
        let paths = try required(paths, "a path")
        let settings = try Settings(options, known: ["release", "cluster"] + ClusterChanges.selectionNames)
        try await job.put(
            Cluster.changes(
                in: { CaptureSet(paths, for: .streaming) }, of: kinds(bits), cluster: settings.number("cluster"),
                release: settings.release
            ).only(settings))
    })
}

/// Returns the kinds for bits of `osbin_kind`.
func kinds(_ bits: UInt32) throws(Failure) -> [ClusterRecord.Kind] {
    guard bits < 16 else { throw Failure(.invalid, "\(bits) is not a set of kinds") }
    return ClusterRecord.Kind.allCases.enumerated().filter { bits == 0 || bits >> $0.offset & 1 == 1 }.map(\.element)
}
