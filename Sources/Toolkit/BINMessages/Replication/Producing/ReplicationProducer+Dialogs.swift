import BINWire

extension ReplicationProducer {
    private var dialogLayout: DialogLayout {
        get throws(ProductionFailure) {
            guard let layout = layouts.dialog else { throw .notInRelease("dialogs", release) }
            return layout
        }
    }

    /// Returns the packet for a changed dialog. A receiver that does not know the dialog creates it (DL-21).
    /// - Parameter texts: the bytes to which the text fields of `dialog` refer.
    package mutating func update(
        _ dialog: DialogState, texts: [UInt8], variables: [DialogText.Record], profiles: [DialogText.Record]
    ) throws(ProductionFailure) -> [UInt8] {
        let layout = try dialogLayout
        var message = DialogUpdated()
        message.content = dialog
        message.content.serverID = routing.source
        arena.clear()
        _ = arena.add(texts)
        message.content.set(variables, profiles, for: release, &arena)
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
        return copyPacket()
    }

    /// Returns the packet for an ended dialog.
    /// - Parameter texts: the bytes to which the text fields of `dialog` refer.
    package mutating func delete(_ dialog: DialogState, texts: [UInt8]) throws(ProductionFailure) -> [UInt8] {
        let layout = try dialogLayout
        var message = DialogDeleted()
        message.serverID = routing.source
        message.callID = dialog.callID
        message.fromTag = dialog.fromTag
        message.toTag = dialog.toTag
        message.hashID = dialog.hashID
        arena.clear()
        _ = arena.add(texts)
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
        return copyPacket()
    }
}

extension DialogState {
    /// Adds variables and profiles to `arena`, in the form that a release reads.
    mutating func set(
        _ variables: [DialogText.Record], _ profiles: [DialogText.Record], for release: Release,
        _ arena: inout TextArena
    ) {
        self.variables = arena.add(DialogText.write(variables, for: release))
        self.profiles = arena.add(DialogText.write(profiles, for: release))
    }
}
