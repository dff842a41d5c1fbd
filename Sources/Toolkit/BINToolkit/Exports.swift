// The names that Guides/packets.md teaches, and those in their signatures. Whole modules would bring hundreds more, among them
// `Decoder` and `Pipe`, which hide those of Swift and Foundation.

@_exported public import struct BINMessages.AddressOfRecord
@_exported public import struct BINMessages.BranchFlags
@_exported public import struct BINMessages.Contact
@_exported public import struct BINMessages.ContactFlags
@_exported public import struct BINMessages.ContactKey
@_exported public import struct BINMessages.ConversionFailure
@_exported public import protocol BINMessages.CustomFields
@_exported public import protocol BINMessages.CustomMessage
@_exported public import struct BINMessages.DecodingFailure
@_exported public import struct BINMessages.FieldCoder
@_exported public import protocol BINMessages.FieldConvertible
@_exported public import struct BINMessages.KeyValues
@_exported public import struct BINMessages.LaterFields
@_exported public import enum BINMessages.PipeAlgorithm
@_exported public import struct BINMessages.PipeCount
@_exported public import enum BINMessages.ProductionFailure
@_exported public import struct BINMessages.ProfileCount
@_exported public import struct BINMessages.Release
@_exported public import enum BINMessages.ReplicationChange
@_exported public import struct BINMessages.ReplicationConsumer
@_exported public import struct BINMessages.ReplicationEvent
@_exported public import struct BINMessages.ReplicationProducer
@_exported public import struct BINMessages.Schema
@_exported public import struct BINMessages.SchemaError
@_exported public import enum BINTransport.ClientEvent
@_exported public import struct BINTransport.PacketCompression
@_exported public import class BINTransport.PacketConnection
@_exported public import struct BINTransport.PacketListener
@_exported public import struct BINTransport.PacketSender
@_exported public import enum BINTransport.SendError
@_exported public import class BINTransport.TransportCounters
@_exported public import struct BINWire.BINEndpoint
@_exported public import struct BINWire.Routing
@_exported public import struct BINWire.WireError

#if TLS
    @_exported public import struct BINTransport.TLSOptions
#endif
