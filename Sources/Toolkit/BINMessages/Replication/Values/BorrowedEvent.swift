public import BINWire

// These types hold the addresses of decoded fields, because copying them would cost more than decoding. That is safe: they cannot
// escape the closure for which ReplicationConsumer+Borrowing.swift has taken the addresses.

/// A ``ReplicationEvent`` that borrows its packet. It is valid only inside `ReplicationConsumer.forEach`.
@safe public struct BorrowedEvent: ~Escapable {
    public enum Change: ~Escapable {
        case contactInserted(BorrowedContact)
        case contactUpdated(BorrowedContact)
        case profileCount(BorrowedProfileCount)
        case pipeCount(BorrowedPipeCount)
        /// Any other change, such as a deletion or a contact of a sync.
        case other(BorrowedChange)
    }

    public let change: Change
    @usableFromInline let sender: UnsafePointer<ReplicationOrigin>

    @inlinable @inline(always) @_lifetime(copy change)
    init(_ change: Change, _ sender: UnsafePointer<ReplicationOrigin>) {
        self.change = change
        unsafe self.sender = sender
    }

    @inlinable public var origin: ReplicationOrigin { unsafe sender.pointee }
}

/// A change that is too rare to be read in place.
@safe public struct BorrowedChange: ~Escapable {
    private let change: UnsafePointer<ReplicationChange>

    @_lifetime(immortal)
    init(_ change: UnsafePointer<ReplicationChange>) { unsafe self.change = change }

    public var value: ReplicationChange { unsafe change.pointee }
}

/// A text in a borrowed packet.
public struct BorrowedText: ~Escapable {
    public let bytes: RawSpan

    @inlinable @inline(always) @_lifetime(copy source)
    init(_ text: Text, in source: RawSpan) {
        // Safe: the decoder has found the text in these bytes.
        let start = Int(text.offset)
        bytes = unsafe source.extracting(unchecked: Range(uncheckedBounds: (start, start &+ Int(text.length))))
    }

    /// A new string. Each byte that is not UTF-8 becomes a private-use character, from which a producer restores it.
    public var string: String { String(wire: bytes) }

    /// Compares the bytes, without making a string.
    @inlinable
    public static func == (text: BorrowedText, string: String) -> Bool { string.withBytes { text.bytes.isEqual($0) } }

    @inlinable
    public static func != (text: BorrowedText, string: String) -> Bool { !(text == string) }
}

/// The everyday fields of a ``Contact``, in a borrowed packet. ``ReplicationConsumer/events(of:)`` gives all fields.
@safe public struct BorrowedContact: ~Escapable {
    @usableFromInline let fields: UnsafePointer<ContactRecord>
    @usableFromInline let bytes: RawSpan

    @inlinable @inline(always) @_lifetime(copy bytes)
    init(_ fields: UnsafePointer<ContactRecord>, _ bytes: RawSpan) {
        unsafe self.fields = fields
        self.bytes = bytes
    }

    /// The name of the address of record.
    @inlinable public var aor: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.aor, in: bytes) }
    }
    @inlinable public var domain: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.domain, in: bytes) }
    }
    @inlinable public var uri: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.contact, in: bytes) }
    }
    @inlinable public var callID: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.callID, in: bytes) }
    }
    @inlinable public var userAgent: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.userAgent, in: bytes) }
    }
    @inlinable public var path: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.path, in: bytes) }
    }
    @inlinable public var attributes: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.attributes, in: bytes) }
    }
    @inlinable public var received: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.received, in: bytes) }
    }
    @inlinable public var instance: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.instance, in: bytes) }
    }
    @inlinable public var socket: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.socket, in: bytes) }
    }
    @inlinable public var expires: UInt64 { unsafe fields.pointee.expires }
    @inlinable public var q: Int32 { unsafe fields.pointee.q }
    @inlinable public var cseq: Int32 { unsafe fields.pointee.cseq }
    @inlinable public var lastModified: UInt64 { unsafe fields.pointee.lastModified }
}

/// A ``ProfileCount`` in a borrowed packet.
@safe public struct BorrowedProfileCount: ~Escapable {
    @usableFromInline let fields: UnsafePointer<ProfileCounter>
    @usableFromInline let bytes: RawSpan

    @inlinable @inline(always) @_lifetime(copy bytes)
    init(_ fields: UnsafePointer<ProfileCounter>, _ bytes: RawSpan) {
        unsafe self.fields = fields
        self.bytes = bytes
    }

    @inlinable public var profile: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.profile, in: bytes) }
    }
    /// The counted value; empty for profiles without values.
    @inlinable public var value: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.value, in: bytes) }
    }
    @inlinable public var count: Int32 { unsafe fields.pointee.counter }
}

/// A ``PipeCount`` in a borrowed packet.
@safe public struct BorrowedPipeCount: ~Escapable {
    @usableFromInline let fields: UnsafePointer<PipeEntry>
    @usableFromInline let bytes: RawSpan

    @inlinable @inline(always) @_lifetime(copy bytes)
    init(_ fields: UnsafePointer<PipeEntry>, _ bytes: RawSpan) {
        unsafe self.fields = fields
        self.bytes = bytes
    }

    @inlinable public var name: BorrowedText {
        @_lifetime(copy self) get { unsafe BorrowedText(fields.pointee.name, in: bytes) }
    }
    @inlinable public var algorithm: PipeAlgorithm { unsafe fields.pointee.checkedAlgorithm }
    @inlinable public var limit: Int32 { unsafe fields.pointee.limit }
    @inlinable public var count: Int32 { unsafe fields.pointee.counter }
}
