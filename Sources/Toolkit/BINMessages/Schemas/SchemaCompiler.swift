import BINWire

/// Checks the fields of one message of a schema, and resolves the references between them.
struct SchemaCompiler {
    /// The surroundings of a field.
    private struct Scope {
        /// The earlier fields that a condition may test.
        var visible: [String: SchemaField] = [:]
        var path: [Int] = []
        /// Whether nothing can follow in the packet.
        var isAtEnd = true
        /// The form of the field that contains the fields.
        var owner = FieldForm.plain
    }

    private let lasting: (String) -> StaticString
    private let framing: Framing
    private var slots = 0
    private var cases: [UInt16: [Int64: String]] = [:]

    private init(_ framing: Framing, _ lasting: @escaping (String) -> StaticString) {
        (self.framing, self.lasting) = (framing, lasting)
    }

    /// The meanings that leave the JSON of a value unchanged. Elements of lists can have no others.
    private static let listMeanings: Set<Meaning> = [
        .plain, .boolean, .unixTime, .seconds, .node, .cluster, .bits, .opaque, .socket, .uri, .addressOfRecord,
    ]

    static func candidate(for message: MessageSchema, lasting: @escaping (String) -> StaticString) throws(SchemaFault)
        -> MessageCandidate
    {
        let identity = message.identity
        let layoutName = message.layouts.first?.name ?? "v\(identity.version ?? 1)"
        for name in [identity.capability, message.name, layoutName.replacing(" ", with: "-")] {
            try check(name: name, at: [])
        }
        guard identity.type == nil || (identity.version == nil) == (message.framing == .v2_1) else {
            throw SchemaFault(cause: "the version must be null in framing 2.1, and a number in the others")
        }
        guard identity.routing == .none || identity.type != nil && message.framing == .v2_3 else {
            throw SchemaFault(cause: "the routing must be 'none' for a sync chunk, and before framing 2.3")
        }
        var (compiler, names) = (SchemaCompiler(message.framing, lasting), Set<String>())
        let layout = SchemaMessage.Layout(
            name: layoutName, identity: identity, framing: message.framing,
            fields: try compiler.compile(message.fields, in: Scope(), names: &names))
        func candidate(_ layout: SchemaMessage.Layout, later: MessageCandidate?) -> MessageCandidate {
            MessageCandidate(
                SchemaMessage.self, .other, in: layout, lasting(message.name), identity, message.fields,
                cases: compiler.cases, later: later)
        }
        var extended = layout
        extended.fields.append(.laterFields)
        return candidate(layout, later: identity.type == nil ? nil : candidate(extended, later: nil))
    }

    private static func check(name: String, at path: [Int]) throws(SchemaFault) {
        guard !SchemaLimits.isName(name) else { return }
        throw SchemaFault(
            cause:
                "the name '\(name.prefix(70))' must have 1 to \(SchemaLimits.nameBytes) bytes of letters, digits and -_.:",
            fields: path)
    }

    /// - Parameter names: the names that are taken in the JSON object of these fields.
    private mutating func compile(
        _ declarations: [FieldDeclaration], in outer: Scope, names: inout Set<String>
    ) throws(SchemaFault) -> [SchemaField] {
        var (scope, fields) = (outer, [SchemaField]())
        var count: (slot: Int, since: Int16, unused: SchemaFault)?
        // The earlier conditions at this level, with the names of their fields. Alternatives may repeat a name.
        var branches: [(condition: FieldDeclaration, names: Set<String>)] = []
        defer { for branch in branches { names.formUnion(branch.names) } }
        for (index, declaration) in declarations.enumerated() {
            scope.path = outer.path + [index]
            scope.isAtEnd = outer.isAtEnd && declarations[(index + 1)...].allSatisfy(declaration.excludes)
            func fault(_ cause: String) -> SchemaFault { SchemaFault(cause: cause, fields: scope.path) }
            slots += 1
            if let cause = flaw(of: declaration, in: scope) { throw fault(cause) }
            guard declaration.since >= (index == 0 ? 1 : declarations[index - 1].since) else {
                throw fault("'since' must be at least 1, and at least that of the field before")
            }
            guard declaration.since == 1 || outer.owner == .growing else {
                throw fault("only the fields of a growing struct can have 'since'")
            }
            let name = declaration.name
            var slot = slots
            switch declaration.shape {
            case _ where declaration.isContainer: break
            case .count:
                if let count { throw count.unused }
                count = (
                    slot, declaration.since,
                    fault("the count '\(name)' needs its list at the same level, before the next count")
                )
            case .integers, .texts, .records(counted: true, _):
                guard let used = count.take() else {
                    throw fault("the list '\(name)' needs a count of its own before it")
                }
                guard used.since == declaration.since else { throw fault("a list needs the 'since' of its count") }
                slot = used.slot
            case .condition, .textCondition: slot = scope.visible[name]?.slot ?? slot
            default: break
            }
            let taken = names.union(branches.filter { !declaration.excludes($0.condition) }.flatMap(\.names))
            if !declaration.isOptional {
                // The parts of a container are named after it.
                if [.plain, .growing].contains(outer.owner) { try Self.check(name: name, at: scope.path) }
                guard !taken.contains(name), names.insert(name).inserted else {
                    throw fault("two fields have the name '\(name)'")
                }
            }
            var field = try self.field(declaration, slot: slot, at: scope.path)
            var inner = taken
            field.children = try children(of: declaration, in: scope, names: &inner)
            if declaration.isOptional { branches.append((declaration, inner.subtracting(taken))) }
            if !declaration.isOptional { scope.visible[name] = field }
            fields.append(field)
        }
        if let count { throw count.unused }
        return fields
    }

    private mutating func field(_ declaration: FieldDeclaration, slot: Int, at path: [Int]) throws(SchemaFault)
        -> SchemaField
    {
        var label = FieldLabel(lasting(declaration.name), "", declaration.meaning)
        label.form = declaration.form
        if !declaration.cases.isEmpty {
            for name in declaration.cases.values.sorted() { try Self.check(name: name, at: path) }
            label.enumeration = UInt16(slot)
            cases[label.enumeration] = declaration.cases
        }
        var field = SchemaField(label: label, shape: declaration.shape, slot: slot, since: declaration.since)
        if declaration.isContainer { field.count = FieldLabel(lasting(declaration.name + "Count"), .implied) }
        return field
    }

    private mutating func children(
        of field: FieldDeclaration, in scope: Scope, names: inout Set<String>
    ) throws(SchemaFault) -> [SchemaField] {
        var (inner, ownNames) = (scope, Set<String>())
        inner.owner = field.form
        if field.isOptional { return try compile(field.children, in: inner, names: &names) }
        if field.form == .growing { inner.isAtEnd = false }
        if case .records = field.shape { inner.isAtEnd = false }
        return try compile(field.children, in: inner, names: &ownNames)
    }

    private func flaw(of field: FieldDeclaration, in scope: Scope) -> String? {
        guard slots <= SchemaLimits.fields else { return "a message may have at most \(SchemaLimits.fields) fields" }
        guard scope.path.count <= SchemaLimits.depth + 1 else { return SchemaLimits.tooDeep }
        if [.chunks, .unsizedChunks, .chunkMarker].contains(field.meaning) {
            return "the meaning '\(field.meaning)' is reserved for sync packets"
        }
        if field.reachesEnd, !scope.isAtEnd {
            return "a field that takes the remaining bytes must be last, and outside lists"
        }
        if field.form == .growing, framing != .v2_3 { return "a growing struct needs framing 2.3" }
        // JSON has only one null.
        if field.form == .optional, scope.owner == .optional {
            return "an optional cannot directly contain an optional"
        }
        if ![.plain, .growing].contains(scope.owner), [.variableName, .variableValue].contains(field.meaning) {
            return "an element cannot have the meaning '\(field.meaning)'"
        }
        switch field.shape {
        case .fixedText(let number), .count(let number): return number < 0 ? "a size or limit cannot be negative" : nil
        case .integers, .texts:
            return Self.listMeanings.contains(field.meaning) ? nil : "a list cannot have the meaning '\(field.meaning)'"
        case .group where field.form == .growing: return nil
        case .records, .group, .remainder:
            // An element without bytes would let a list go on forever.
            let takesBytes = field.children.contains { !$0.isOptional && !$0.reachesEnd }
            return takesBytes ? nil : "a list, group or remainder needs a field that is always present"
        case .condition:
            let tested = scope.visible[field.name]
            if [.integer, .value32].contains(tested?.shape), tested?.label.form == .plain { return nil }
            return "the condition needs an earlier 32-bit integer named '\(field.name.prefix(70))'"
        case .textCondition:
            switch scope.visible[field.name]?.shape {
            case .text, .fixedText: return nil
            default: return "the condition needs an earlier text named '\(field.name.prefix(70))'"
            }
        default: return nil
        }
    }
}

extension FieldDeclaration {
    fileprivate var isOptional: Bool {
        switch shape {
        case .condition, .textCondition, .remainder: true
        default: false
        }
    }

    /// Returns whether both are conditions that never hold together.
    fileprivate func excludes(_ other: FieldDeclaration) -> Bool {
        guard name == other.name else { return false }
        switch (shape, other.shape) {
        case (.condition(.equals(let one), _), .condition(.equals(let two), _)): return one != two
        case (.textCondition(.equals(let one), _), .textCondition(.equals(let two), _)): return one != two
        case (.condition(.equals(let value), _), .condition(.differs(let excluded), _)),
            (.condition(.differs(let excluded), _), .condition(.equals(let value), _)):
            return value == excluded
        case (.textCondition(.equals(let text), _), .textCondition(.isNone(let excluded), _)),
            (.textCondition(.isNone(let excluded), _), .textCondition(.equals(let text), _)):
            return excluded.contains(text)
        default: return false
        }
    }

    fileprivate var reachesEnd: Bool {
        switch shape {
        case .rest, .remainder, .records(counted: false, _): true
        default: false
        }
    }
}
