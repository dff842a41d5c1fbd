/// The type that a schema gives a field beyond its ``FieldDeclaration/Shape`` (Spec/extensions/messages.md).
@usableFromInline
package enum FieldForm: UInt8, Hashable, Sendable {
    /// The shape and the meaning tell everything.
    case plain
    case double
    case float
    /// A double with the seconds since 2001.
    case date
    case uuid
    /// A text with an ``ExactNumber``.
    case decimal
    /// A text with an ``ExactNumber`` of seconds.
    case duration
    /// A count of 0 or 1, and that many elements.
    case optional
    /// A count, and that many elements.
    case list
    /// A count, and that many keys, each with its value.
    case dictionary
    /// A size, a version, and the fields of that version.
    case growing
    /// The count or size that belongs to one of the forms above. It follows from the value, so JSON leaves it out.
    case implied
    /// The version of a growing struct.
    case version
}

extension FieldDeclaration {
    /// Creates the declaration of a field whose form decides its shape.
    /// - Parameter children: the fields of a growing struct, or the named parts of a container.
    package init(name: String, form: FieldForm, children: [FieldDeclaration] = [], note: String = "") {
        let shape: Shape =
            switch form {
            case .plain, .implied, .version: .integer
            case .double, .date: .value64
            case .float: .value32
            case .uuid: .fixedText(size: 16)
            case .decimal, .duration: .text
            case .optional, .list, .dictionary: .records(counted: true, children)
            case .growing: .group(children)
            }
        self.init(name: name, shape: shape, meaning: .plain, note: note)
        self.form = form
    }

    /// Creates an optional, a list or a dictionary. The last of `parts` gets its name, and a key gets the suffix `Key`, so
    /// that filters find them.
    package init(container name: String, _ form: FieldForm, of parts: [FieldDeclaration], note: String = "") {
        let parts = parts.enumerated().map { index, part in
            var named = FieldDeclaration(
                name: index == parts.count - 1 ? name : name + "Key", shape: part.shape, meaning: part.meaning,
                note: part.note)
            if part.isContainer {
                named = FieldDeclaration(container: named.name, part.form, of: part.children, note: part.note)
            }
            (named.form, named.cases) = (part.form, part.cases)
            return named
        }
        self.init(name: name, form: form, children: parts, note: note)
    }

    /// Whether the field begins with a count of its own.
    package var isContainer: Bool { form == .optional || form == .list || form == .dictionary }
}

extension FieldLabel {
    init(_ name: StaticString, _ form: FieldForm) {
        self.init(name, "")
        self.form = form
    }
}
