import BINFormats

/// The property that a vector tests. Each vector file explains the flags that it uses.
enum VectorFlag: String, CaseIterable {
    case empty = "Empty"
    case ordinary = "Ordinary"
    case boundary = "Boundary"
    case condition = "Condition"
    case fullList = "FullList"
    case random = "Random"
    case severalChunks = "SeveralChunks"
    case realTraffic = "RealTraffic"
    case bridge = "Bridge"
    case largest = "Largest"
    case fragmented = "Fragmented"
    case cutAtField = "CutAtField"
    case cutInField = "CutInField"
    case wrongValueSize = "WrongValueSize"
    case negativeLength = "NegativeLength"
    case stringPastEnd = "StringPastEnd"
    case countOutOfRange = "CountOutOfRange"
    case trailingBytes = "TrailingBytes"
    case missingTrailer = "MissingTrailer"
    case badChunk = "BadChunk"
    case wrongVersion = "WrongVersion"
    case badMagic = "BadMagic"
    case badLength = "BadLength"
    case badChecksum = "BadChecksum"
    case badCapability = "BadCapability"
    case undeclared = "Undeclared"
    case undefinedBytes = "UndefinedBytes"
    case uncountedNullString = "UncountedNullString"
    case looseText = "LooseText"
    case unknownBits = "UnknownBits"
    case unknownValue = "UnknownValue"
    case compressed = "Compressed"
    case badEnvelope = "BadEnvelope"

    /// The explanation of the flag for vector files.
    var note: JSONValue {
        let (kind, description, effect, rules) = explanation
        var members: [(name: String, value: JSONValue)] = [
            ("bugType", .string(kind.rawValue)), ("description", .string(description)), ("effect", .string(effect)),
        ]
        if !rules.isEmpty { members.append(("links", .array(rules.map { "../\($0)" }))) }
        return .object(members)
    }

    /// The kind of bug that a vector reveals, in the terms of Wycheproof's test vectors.
    private enum Kind: String {
        case basic = "BASIC"
        case edge = "EDGE_CASE"
        case missingCheck = "MISSING_CHECK"
        case interoperability = "INTEROPERABILITY"
    }

    private static let readsOn = "the receiver reads bytes of another field, of the trailer, or outside the packet"
    private static let misread = "a field gets the value of another one"
    private static let lost = "the receiver drops valid packets"
    private static let otherLayout = "the receiver reads a packet in the wrong layout"

    /// `effect` describes what happens to a receiver with the bug. `rules` are links to the specification.
    private var explanation: (kind: Kind, description: String, effect: String, rules: [String]) {
        switch self {
        case .empty:
            (.edge, "Numbers are 0, strings and lists are empty, and optional fields are missing.", Self.lost, [])
        case .ordinary: (.basic, "Every field has a value that is easy to recognise.", Self.misread, [])
        case .boundary:
            (
                .edge, "Values are at the limits of their ranges. Strings are empty, long, not ASCII or not UTF-8.",
                "the receiver changes values or drops valid packets", []
            )
        case .condition:
            (.basic, "A value decides whether other fields are present.", "all following fields are wrong", [])
        case .fullList: (.edge, "A list has its maximum length, or several elements.", Self.lost, [])
        case .random: (.basic, "Values are random.", Self.misread, [])
        case .severalChunks:
            (.basic, "A sync packet has more than one chunk.", "the receiver loses chunks", ["receiver.md#RX-6"])
        case .realTraffic:
            (.basic, "The packet was recorded between real servers.", "the receiver drops real packets", [])
        case .bridge:
            (
                .edge, "The packet goes from one cluster to another, so its trailer has 16 bytes.",
                "the receiver reads the trailer as a field", ["framing.md#FR-25"]
            )
        case .largest: (.edge, "The packet has the maximum length.", Self.lost, ["framing.md#FR-26"])
        case .fragmented:
            (
                .basic, "A stream arrives in other pieces than its packets.", "the receiver loses or merges packets",
                ["framing.md#FR-28"]
            )
        case .cutAtField:
            (.missingCheck, "The packet ends before a field.", Self.readsOn, ["receiver.md#RX-3"])
        case .cutInField: (.missingCheck, "The packet ends inside a field.", Self.readsOn, ["receiver.md#RX-3"])
        case .wrongValueSize:
            (
                .missingCheck, "A string that contains a number or a structure has the wrong length.", Self.readsOn,
                ["receiver.md#RX-19"]
            )
        case .negativeLength:
            (
                .missingCheck, "The 32-bit length of a string is negative.", "the receiver reads before the packet",
                ["receiver.md#RX-2"]
            )
        case .stringPastEnd:
            (.missingCheck, "A string is longer than the rest of the packet.", Self.readsOn, ["receiver.md#RX-3"])
        case .countOutOfRange:
            (
                .missingCheck, "A number of elements is negative or above its limit.",
                "the receiver writes past the end of an array, or reserves unlimited memory", ["receiver.md#RX-4"]
            )
        case .trailingBytes:
            (.interoperability, "Bytes remain after the last field.", Self.otherLayout, ["receiver.md#RX-20"])
        case .missingTrailer:
            (
                .missingCheck, "The packet is too short for cluster, source and destination.", Self.readsOn,
                ["framing.md#FR-21"]
            )
        case .badChunk:
            (
                .missingCheck, "The size or the marker of a chunk is wrong.",
                "the receiver continues inside a chunk", ["receiver.md#RX-6"]
            )
        case .wrongVersion:
            (.interoperability, "No release sends this version.", Self.otherLayout, ["receiver.md#RX-22"])
        case .badMagic:
            (
                .missingCheck, "The packet does not begin with P4CK.", "the receiver reads other bytes as a packet",
                ["framing.md#FR-28"]
            )
        case .badLength:
            (
                .missingCheck, "The length field differs from the length of the packet, or is outside its range.",
                Self.readsOn, ["receiver.md#RX-1"]
            )
        case .badChecksum:
            (.missingCheck, "The CRC-32 is wrong.", "the receiver accepts damaged packets", ["receiver.md#RX-21"])
        case .badCapability:
            (.missingCheck, "The capability name is empty or too long.", Self.readsOn, ["receiver.md#RX-2"])
        case .undeclared:
            (
                .interoperability, "No release has this capability or type.",
                "the receiver reads it as another message", []
            )
        case .undefinedBytes:
            (
                .interoperability, "2.2 does not initialise four bytes of its header.", Self.lost,
                ["framing.md#FR-11", "receiver.md#RX-17"]
            )
        case .uncountedNullString:
            (
                .interoperability,
                "2.2 does not count a null string at the end of a packet. Its four zero bytes follow the packet.",
                "the receiver drops valid packets or the connection", ["framing.md#FR-12", "framing.md#FR-13"]
            )
        case .looseText:
            (
                .interoperability, "A text does not have its usual form. A receiver keeps it unchanged.",
                "the receiver changes a value", []
            )
        case .unknownBits:
            (.interoperability, "Bits without a meaning are set.", "the receiver clears bits", ["receiver.md#RX-38"])
        case .unknownValue:
            (
                .interoperability, "A number has no meaning in this field.", "the receiver changes a number",
                ["receiver.md#RX-30", "receiver.md#RX-34", "receiver.md#RX-37"]
            )
        case .compressed:
            (
                .basic, "Packets are compressed with a dictionary that both sides know.", "the receiver loses packets",
                []
            )
        case .badEnvelope:
            (
                .missingCheck, "The number, size, checksum or payload of an envelope is wrong, or a packet inside it.",
                "the receiver reserves unlimited memory, or applies half of an envelope",
                (10...15).map { "extensions/deflate.md#DX-\($0)" }
            )
        }
    }
}
