/// The interpretation of a field's value. It decides how the value is printed and exported, not how it is decoded.
public enum Meaning: UInt8, Hashable, Sendable, CaseIterable {
    /// A number or a text without special interpretation.
    case plain
    case boolean
    /// Seconds since 1970, as a 32-bit or 64-bit number.
    case unixTime
    case seconds
    case node
    case cluster
    /// An id of a contact: see ``ContactID``.
    case contactID
    /// The preference of a contact times 1000; -1 if unspecified.
    case q
    /// Bits for SIP methods. All bits are set if the methods are unknown.
    case methods
    /// Flags of a contact: see `FlagNames`.
    case contactFlags
    /// Flags of a dialog: see `FlagNames`.
    case dialogFlags
    /// Flags of a dialog up to 2.3, where one bit has another meaning.
    case dialogFlagsBefore2_4
    /// Flags of a rate-limit pipe: see `FlagNames`.
    case pipeFlags
    /// Flag names separated by single spaces.
    case flagNames
    /// Bits without fixed names, for example because the script of each node defines them.
    case bits
    /// A map of strings and integers: see ``KeyValues``.
    case keyValues
    /// Dialog variables, `name#value|`.
    case untypedVariables
    /// Dialog variables, `name#type#value|`.
    case typedVariables
    /// Profiles of a dialog, `name/kind#value|`.
    case untypedProfiles
    /// Profiles of a dialog, `name/kind#1#value|`. The 1 means that the value is a string.
    case typedProfiles
    /// A socket, as `proto:host:port` or `proto:tag`.
    case socket
    case uri
    case addressOfRecord
    case capability
    /// The state of a link: 0 up, 1 down.
    case linkState
    /// The state of a capability: 0 not synced, 1 synced.
    case capabilityState
    /// The state of a dialog, 1 to 5.
    case dialogState
    /// The algorithm of a rate-limit pipe, 0 to 5.
    case algorithm
    /// The way in which a receiver looks up a contact, -1 to 2.
    case matchMode
    /// The type of a dialog value: 0 none, 1 string, 2 integer.
    case valueType
    /// The constant 101010101 at the beginning of a sync chunk.
    case chunkMarker
    /// The chunks of a sync packet, whose layout the synced capability defines.
    case chunks
    /// The chunks of sync v1, which have no sizes.
    case unsizedChunks
    /// Bytes without a declared structure.
    case opaque
    /// Flags of a load-balancer destination or of a gateway: see `FlagNames`.
    case destinationFlags
    /// Flags of a carrier up to 3.0, where 4 marks it as off.
    case carrierFlagsBefore3_1
    /// Flags of a carrier in 3.1 and later, where 2 marks it as off.
    case carrierFlags
    case dispatcherFlags
    /// Flags of a record of the module pua: see `FlagNames`.
    case puaFlags
    case puaEvents
    /// An expiry, in seconds after the start of the sender; 0 for none.
    case senderUptime
    /// The number of a transport protocol, 1 to 7.
    case transport
    /// The 24-byte memory image of an address: see `RawAddress`.
    case rawAddress
    /// A SIP message followed by one zero byte.
    case sipMessage
    /// The bit of one SIP method; 0 for none.
    case method
    /// The type of a back-to-back entity: 0 server, 1 client.
    case entityType
    /// The state of a back-to-back entity, 0 to 7.
    case entityState
    /// The content of a b2b_logic record, 0 to 3: see `LogicTail.tupleInfo`.
    case tupleInfo
    /// The leg of a media session: 0 unspecified, 1 caller, 2 callee, 3 both.
    case mediaLeg
    /// The kind of a media session: 0 fork, 1 exchange.
    case mediaKind
    /// The state of a media fork: 0 on, 1 off.
    case forkState
    case copyFlags
    case demuxClientFlags
    case siprecFlags
    /// The kind of a participant in a recording session: 0 XML value, 1 name and address.
    case participantKind
    case relayContextFlags
    case relaySessionFlags
    case relayLegFlags
    case copiedStreamFlags
    case variableName
    /// The value of the dialog variable that the preceding field names.
    case variableValue
    /// The status of a gossip member: 0 alive, 1 suspected, 2 down, 3 left.
    case memberStatus
}
