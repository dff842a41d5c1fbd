public import BINMessages
public import BINWire

/// Identifies a dialog in a ``DialogStore``.
public struct DialogHandle: Hashable, Sendable {
    /// The serial number of the dialog, which is never reused.
    public let serial: UInt64
}

/// The membership of a dialog in a profile.
public struct ProfileLink: Hashable, Codable, Sendable {
    /// The name of the profile, without the ``suffix``.
    public var profile: String
    /// `/b` if the profile is replicated over BIN, `/s` if it is shared through a cachedb, otherwise empty.
    public var suffix: String
    /// The value of the profile for this dialog; empty if the profile has no values.
    public var value: String

    public init(profile: String, suffix: String, value: String) {
        self.profile = profile
        self.suffix = suffix
        self.value = value
    }

    /// Creates a membership from the fields of a ``DialogText`` record. `name` may end with `/b` or `/s` (DL-9).
    package init(name: [UInt8], value: [UInt8]) {
        let (profile, suffix) = DialogProfile.split(name)
        self.init(
            profile: String(wire: profile), suffix: suffix,
            value: String(wire: value))
    }
}

/// A replicated dialog (Spec/dialog.md).
public struct Dialog: Sendable {
    /// All fields of the dialog except variables and profiles. Text fields contain positions in ``texts``.
    public internal(set) var state: DialogState
    public internal(set) var texts: [UInt8]
    /// The variables in order of arrival, without escapes (DL-8). Values may be any bytes.
    public internal(set) var variables: [DialogText.Record] = []
    /// The profiles that count the dialog.
    public internal(set) var links: [ProfileLink] = []
    /// The node that sent the last change of the dialog.
    public internal(set) var sender: Int32
    /// The hash bucket of the Call-ID.
    public internal(set) var bucket: UInt32
    /// Whether the current sync has confirmed the dialog.
    var isSynced = false
    /// The limits of a dialog that only a list has shown; nil for others.
    package internal(set) var listing: DialogListing?

    package init(_ state: DialogState, texts: [UInt8], sender: Int32, bucket: UInt32) {
        self.state = state
        self.texts = texts
        self.sender = sender
        self.bucket = bucket
    }

    /// Creates a dialog from stored fields, in which variables and profiles have the form of any release.
    /// - Returns: nil if they have none of these forms.
    package init?(_ state: DialogState, texts: [UInt8], id: UInt64) {
        self.init(state, texts: texts, sender: 0, bucket: UInt32(id >> 32))
        guard let variables = DialogText.records(inAnyForm: Array(bytes(state.variables))),
            let profiles = DialogText.records(inAnyForm: Array(bytes(state.profiles)))
        else { return nil }
        (self.state.variables, self.state.profiles) = (Text(), Text())
        self.state.hashID = Int32(truncatingIfNeeded: id)
        set(variables)
        _ = link(profiles, isNew: true)
    }

    /// Returns a text of ``state``, such as `\.fromURI`. Invalid UTF-8 is replaced.
    public func text(_ text: KeyPath<DialogState, Text>) -> String {
        String(decoding: bytes(state[keyPath: text]), as: UTF8.self)
    }

    package func bytes(_ text: Text) -> ArraySlice<UInt8> {
        let start = min(Int(text.offset), texts.count)
        return texts[start..<min(start + Int(text.length), texts.count)]
    }

    func string(_ text: Text) -> String { String(wire: Array(bytes(text))) }

    package mutating func replace(_ field: WritableKeyPath<DialogState, Text>, by value: String) {
        state[keyPath: field] = Text(texts.count..<texts.count + value.utf8.count)
        texts += value.utf8
    }

    public var callID: String { string(state.callID) }
    public var fromURI: String { string(state.fromURI) }
    public var toURI: String { string(state.toURI) }
    public var fromTag: String { string(state.fromTag) }
    public var toTag: String { string(state.toTag) }

    /// The stage of a call, with the numbers of `dlg_list`.
    public struct Stage: RawRepresentable, Hashable, Sendable {
        public let rawValue: Int32

        public init(rawValue: Int32) { self.rawValue = rawValue }

        /// The callee has answered, and no ACK is known.
        public static let answered = Stage(rawValue: 3)
        public static let acknowledged = Stage(rawValue: 4)
        public static let ended = Stage(rawValue: 5)
    }

    public var stage: Stage { Stage(rawValue: state.state) }
    /// The time of the answer, in whole seconds on the clock of its server.
    public var start: ReplicaTime { ReplicaTime(seconds: UInt64(UInt32(bitPattern: state.startTime))) }
    /// The profiles that count the dialog; the same as ``links``.
    public var profiles: [ProfileLink] { links }

    /// The id of the dialog: hash bucket × 2³² + number in the bucket (DL-4).
    public var id: UInt64 { UInt64(bucket) << 32 | UInt64(UInt32(bitPattern: state.hashID)) }

    /// The dialog as releases replicate it that do not send its number.
    package var withoutNumber: Dialog {
        var dialog = self
        dialog.state.hashID = 0
        return dialog
    }

    public func variable(_ name: String) -> [UInt8]? {
        variables.first { $0.name.elementsEqual(name.utf8) }?.value
    }

    /// The sharing tag of the dialog, from its variable `dlgX_shtag` (DL-11).
    public var sharingTag: String? { variable(Self.tagVariable).map { String(decoding: $0, as: UTF8.self) } }

    package static let tagVariable = "dlgX_shtag"

    /// The approximate memory of the dialog in bytes.
    var size: Int {
        texts.count + variables.reduce(0) { $0 + $1.name.count + $1.value.count + 48 } + links.count * 64 + 512
    }

    /// The profile memberships as records for packets (DL-9).
    package var profileRecords: [DialogText.Record] {
        links.map { DialogText.Record(name: ($0.profile + $0.suffix).wireBytes, value: $0.value.wireBytes) }
    }

    // MARK: Changes

    /// Sets the given variables and keeps the others (DL-12).
    mutating func set(_ records: [DialogText.Record]) {
        for record in records {
            if let index = variables.firstIndex(where: { $0.name == record.name }) {
                variables[index] = record
            } else {
                variables.append(record)
            }
        }
    }

    /// Adds profile memberships and returns the new ones. Unless `isNew`, known profiles keep their values (DL-12).
    mutating func link(_ records: [DialogText.Record], isNew: Bool) -> [ProfileLink] {
        let known = links
        var added: [ProfileLink] = []
        for record in records {
            let link = ProfileLink(name: record.name, value: record.value)
            let isKnown =
                isNew
                ? links.contains(link)
                : known.contains { $0.profile == link.profile && $0.suffix == link.suffix } || added.contains(link)
            guard !isKnown else { continue }
            links.append(link)
            added.append(link)
        }
        return added
    }
}
