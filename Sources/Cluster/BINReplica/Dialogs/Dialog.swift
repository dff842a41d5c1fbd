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

    /// Parses the text of the profiles of a dialog, in the form of any release. Returns nil if a part cannot be read.
    package static func links(in text: [UInt8]) -> Set<ProfileLink>? {
        let records = DialogText.records(keepingUnreadableInAnyForm: text)
        guard records.allSatisfy(\.isProfile) else { return nil }
        return Set(records.map { ProfileLink(name: $0.name, value: $0.value) })
    }
}

extension DialogText.Record {
    /// Whether the record can be one of a profile, which has only strings (DL-9).
    fileprivate var isProfile: Bool { type == Self.stringType }
}

/// A replicated dialog (Spec/dialog.md).
public struct Dialog: Sendable {
    /// All fields of the dialog except variables and profiles. Text fields contain positions in ``texts``.
    public internal(set) var state: DialogState
    public internal(set) var texts: [UInt8]
    /// The variables in order of arrival, without escapes (DL-8). Values may be any bytes.
    /// Those that cannot be read are included, with a type other than 1 to 3.
    public internal(set) var variables: [DialogText.Record] = []
    /// The profiles that count the dialog.
    public internal(set) var links: [ProfileLink] = []
    /// The part of the text of the profiles that cannot be read, as it came (DL-47).
    var unreadableProfiles: [UInt8] = []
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
    package init(_ state: DialogState, texts: [UInt8], id: UInt64) {
        self.init(state, texts: texts, sender: 0, bucket: UInt32(id >> 32))
        let variables = DialogText.records(keepingUnreadableInAnyForm: Array(bytes(state.variables)))
        let profiles = DialogText.records(keepingUnreadableInAnyForm: Array(bytes(state.profiles)))
        (self.state.variables, self.state.profiles) = (Text(), Text())
        self.state.hashID = Int32(truncatingIfNeeded: id)
        set(all: variables)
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
        variables.first { $0.name.elementsEqual(name.utf8) && !$0.isRest }?.value
    }

    /// The sharing tag of the dialog, from its variable `dlgX_shtag` (DL-11).
    public var sharingTag: String? { variable(Self.tagVariable).map { String(decoding: $0, as: UTF8.self) } }

    package static let tagVariable = "dlgX_shtag"

    /// Whether a damaged text may hide the ``sharingTag``. Such a dialog must not be taken for one without a tag.
    package var hasUnknownTag: Bool { variables.last?.isRest == true && sharingTag == nil }

    /// Whether all variables and profiles can be read.
    package var isReadable: Bool { unreadableProfiles.isEmpty && variables.allSatisfy(\.isReadable) }

    /// Whether a text has a part that is not even a variable of an unknown type.
    package var hasDamagedText: Bool { variables.last?.isRest == true || !unreadableProfiles.isEmpty }

    package var hasBooleanVariable: Bool { variables.contains(where: \.isBoolean) }

    /// The approximate memory of the dialog in bytes.
    var size: Int {
        let variableBytes = variables.reduce(0) { $0 + $1.name.count + $1.value.count + 48 }
        return texts.count + variableBytes + links.count * 64 + unreadableProfiles.count + 512
    }

    /// The profile memberships as records for packets (DL-9).
    package var profileRecords: [DialogText.Record] {
        let records = links.map {
            DialogText.Record(name: ($0.profile + $0.suffix).wireBytes, value: $0.value.wireBytes)
        }
        return unreadableProfiles.isEmpty ? records : records + [DialogText.Record(rest: unreadableProfiles)]
    }

    // MARK: Changes

    /// Sets the variables of a text and keeps the others (DL-12). The text replaces the rest of a damaged earlier one.
    mutating func set(all records: [DialogText.Record]) {
        if !records.isEmpty, variables.last?.isRest == true { variables.removeLast() }
        for record in records { set(record) }
    }

    /// Sets or deletes one variable. The rest of a damaged text stays last, because no record can be read after it.
    mutating func set(_ record: DialogText.Record) {
        let end = variables.count - (variables.last?.isRest == true ? 1 : 0)
        let index = record.isRest ? nil : variables[..<end].firstIndex { $0.name == record.name }
        if record.type == DialogText.Record.deletedType {
            if let index { variables.remove(at: index) }
        } else if let index {
            variables[index] = record
        } else {
            variables.insert(record, at: end)
        }
    }

    /// Adds profile memberships and returns the new ones. Unless `isNew`, known profiles keep their values (DL-12).
    mutating func link(_ records: [DialogText.Record], isNew: Bool) -> [ProfileLink] {
        let known = links
        var added: [ProfileLink] = []
        if !records.isEmpty { unreadableProfiles = DialogText.write(records.filter { !$0.isProfile }, .typed) }
        for record in records where record.isProfile {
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
