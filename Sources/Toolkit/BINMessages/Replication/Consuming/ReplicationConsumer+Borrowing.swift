import BINWire

extension ReplicationConsumer {
    /// Calls `body` with each event of exactly one packet. Contacts and counters stay in the packet, and are valid only during
    /// the call. That is several times as fast as ``events(of:)``, if ``release`` is known.
    ///
    /// ```swift
    /// try consumer.forEach(in: packet) { event in
    ///     if case .pipeCount(let pipe) = event.change, pipe.count > pipe.limit { print(pipe.name.string) }
    /// }
    /// ```
    ///
    /// Each counter is an event of its own. Texts may have any bytes, because this function does not read them.
    /// - Throws: the error of `body`; or a ``DecodingFailure``, before any event of the packet.
    @inlinable @inline(always)
    public mutating func forEach(in packet: RawSpan, _ body: (BorrowedEvent) throws -> Void) throws {
        guard try decodeInPlace(packet) else { return try lendEvents(of: packet, to: body) }
        let kind = frequent.packet.kind
        unsafe try withUnsafePointer(to: &frequent.packet.origin) { origin in
            switch kind {
            case .insert: unsafe try frequent.insert.record.lend(packet, isUpdate: false, origin, to: body)
            case .update: unsafe try frequent.update.record.lend(packet, isUpdate: true, origin, to: body)
            case .profiles: unsafe try frequent.profiles.profiles.lend(packet, origin, to: body)
            case .pipes: unsafe try frequent.pipes.pipes.lend(packet, origin, to: body)
            }
        }
    }

    /// Like the function for borrowed bytes, for a packet in an array.
    @inlinable @inline(always)
    public mutating func forEach(in packet: [UInt8], _ body: (BorrowedEvent) throws -> Void) throws {
        unsafe try forEach(in: packet.span.bytes, body)
    }

    @usableFromInline
    mutating func lendEvents(of packet: RawSpan, to body: (BorrowedEvent) throws -> Void) throws {
        for event in try events(keepingAllBytesOf: packet) { try event.lend(to: body) }
    }
}

extension ReplicationEvent {
    fileprivate func lend(to body: (BorrowedEvent) throws -> Void) throws {
        unsafe try withUnsafePointer(to: origin) { origin in
            switch change {
            case .contactInserted(let contact): unsafe try contact.lend(isUpdate: false, origin, to: body)
            case .contactUpdated(let contact): unsafe try contact.lend(isUpdate: true, origin, to: body)
            case .profileCounts(let counts):
                let texts = counts.texts
                unsafe try counts.records.lend(texts.span.bytes, origin, to: body)
            case .pipeCounts(let pipes):
                let texts = pipes.texts
                unsafe try pipes.records.lend(texts.span.bytes, origin, to: body)
            default:
                unsafe try withUnsafePointer(to: change) { unsafe try body(BorrowedEvent(.other(.init($0)), origin)) }
            }
        }
    }
}

extension Contact {
    fileprivate func lend(
        isUpdate: Bool, _ origin: UnsafePointer<ReplicationOrigin>, to body: (BorrowedEvent) throws -> Void
    ) throws {
        var record = record
        let texts = texts
        unsafe try record.lend(texts.span, isUpdate: isUpdate, origin, to: body)
    }
}

extension ContactRecord {
    @inlinable @inline(always)
    mutating func lend(
        _ bytes: RawSpan, isUpdate: Bool, _ origin: UnsafePointer<ReplicationOrigin>,
        to body: (BorrowedEvent) throws -> Void
    ) throws {
        unsafe try withUnsafePointer(to: &self) { fields in
            let contact = unsafe BorrowedContact(fields, bytes)
            unsafe try body(BorrowedEvent(isUpdate ? .contactUpdated(contact) : .contactInserted(contact), origin))
        }
    }
}

extension [ProfileCounter] {
    @inlinable @inline(always)
    func lend(_ bytes: RawSpan, _ origin: UnsafePointer<ReplicationOrigin>, to body: (BorrowedEvent) throws -> Void)
        throws
    {
        unsafe try withUnsafeBufferPointer { records in
            guard let first = records.baseAddress else { return }
            for index in 0..<records.count {
                unsafe try body(BorrowedEvent(.profileCount(BorrowedProfileCount(first + index, bytes)), origin))
            }
        }
    }
}

extension [PipeEntry] {
    @inlinable @inline(always)
    func lend(_ bytes: RawSpan, _ origin: UnsafePointer<ReplicationOrigin>, to body: (BorrowedEvent) throws -> Void)
        throws
    {
        unsafe try withUnsafeBufferPointer { records in
            guard let first = records.baseAddress else { return }
            for index in 0..<records.count {
                unsafe try body(BorrowedEvent(.pipeCount(BorrowedPipeCount(first + index, bytes)), origin))
            }
        }
    }
}
