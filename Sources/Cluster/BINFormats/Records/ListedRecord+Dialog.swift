import BINMessages
package import BINReplica
import BINWire

extension ListedRecord {
    /// Creates a record from a dialog, with variables and profiles as in the OpenSIPS database: `name#1#value|`.
    package init(_ dialog: Dialog, node: String?) {
        var state = dialog.state
        var arena = dialog.texts
        func keep(_ text: [UInt8]) -> Text {
            let start = arena.count
            arena += text
            return Text(start..<arena.count)
        }
        state.variables = keep(DialogText.write(dialog.variables, .typed))
        state.profiles = keep(DialogText.write(dialog.profileRecords, .typed))
        var lister = FieldLister(source: arena)
        try? state.fields(&lister, in: .m)
        self.init(fields: lister.nodes, node: node)
        // The 64-bit dialog id, as the management interface (MI) of OpenSIPS shows it.
        fields.append(FieldNode(.value64, "id", .contactID, value: Int64(bitPattern: dialog.id)))
        bytes = arena
    }
}
